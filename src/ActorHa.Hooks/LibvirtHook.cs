namespace ActorHa.Hooks;

/// <summary>
/// libvirt asks the hooks in <c>qemu.d</c> one after the other, behind the one that a host may have from before: ours is a file of its own
/// beside them, and touches none.
/// </summary>
public sealed class LibvirtHook(Host host) : IHook
{
    private static readonly string[] Daemons = ["libvirtd", "virtqemud"];
    private readonly string _hooks = host.At("/etc/libvirt/hooks");
    private readonly string _folder = host.At("/etc/libvirt/hooks/qemu.d");
    private readonly string _file = host.At("/etc/libvirt/hooks/qemu.d/actorha");
    private readonly string _declined = host.At("/etc/libvirt/actorha-hook.off");

    /// <inheritdoc/>
    public string Driver => "libvirt";

    /// <inheritdoc/>
    public bool IsHere => Directory.Exists(host.At("/etc/libvirt"));

    /// <inheritdoc/>
    public HookState Look(string? list)
    {
        var text = WholeFile.Read(_file);
        var vms = ManagedList.Count(list ?? HookScript.ListOf(text), Driver);
        if (text is null) return new HookState(Driver, false, false, vms, "no hook") { IsDeclined = File.Exists(_declined) };
        if (!HookScript.IsOurs(text))
            return new HookState(Driver, false, false, vms, $"{_file} is not ActorHa's hook") { Obstacle = $"rename {_file}" };
        var why = HookFile.WhyNot(_file, text, list);
        return new HookState(Driver, true, why is null, vms, why ?? "");
    }

    /// <inheritdoc/>
    public HookReport On(HookSettings settings, IReadOnlyList<string> without)
    {
        if (WholeFile.Read(_file) is { } there && !HookScript.IsOurs(there))
            return new HookReport([], [$"{_file} is not ActorHa's hook: rename it"]);
        Directory.CreateDirectory(_folder);
        WholeFile.Write(_file, HookScript.Text(settings, host.Root), WholeFile.Program, _hooks);
        File.Delete(_declined);
        return new HookReport([$"libvirt now calls {_file}"], [.. Reload()]);
    }

    /// <inheritdoc/>
    public HookReport Finish(string list) => new([], []);

    /// <inheritdoc/>
    public void Decline() => File.WriteAllText(_declined, "ActorHa does not install its hook here until you run actorha hook on.\n");

    /// <inheritdoc/>
    public HookReport Off()
    {
        if (File.Exists(_declined)) File.Delete(_declined);
        if (WholeFile.Read(_file) is not { } text || !HookScript.IsOurs(text)) return new HookReport(["libvirt has no ActorHa hook"], []);
        File.Delete(_file);
        if (!Directory.EnumerateFileSystemEntries(_folder).Any()) Directory.Delete(_folder);
        return new HookReport([$"{_file} was removed: libvirt starts VMs without checking with ActorHa"], []);
    }

    /// <summary>A daemon that found no hook at all when it started looks again only when it is told to.</summary>
    private IEnumerable<string> Reload()
    {
        foreach (var daemon in Daemons)
        {
            var pid = WholeFile.Read(host.At($"/run/{daemon}.pid"))?.Trim();
            // One that does not run looks when it starts; its number may be another's by now.
            if (pid is null || WholeFile.Read(host.At($"/proc/{pid}/comm"))?.Trim() != daemon) continue;
            if (host.Run("kill", ["-HUP", pid]) is { } why)
                yield return $"{daemon} may not have loaded it yet: run systemctl reload {daemon} ({why})";
        }
    }
}

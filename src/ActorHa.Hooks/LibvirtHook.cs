namespace ActorHa.Hooks;

/// <summary>
/// Installs the hook as a separate file in <c>qemu.d</c>. libvirt calls those files in turn after the host's own hook, so no existing hook
/// is changed.
/// </summary>
public sealed class LibvirtHook(LocalMachine host) : IHook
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
        var text = HookFileAccess.Read(_file);
        var vms = ManagedVmList.Count(list ?? HookScript.ListOf(text), Driver);
        if (text is null) return new HookState(Driver, false, false, vms, "no hook") { IsDeclined = File.Exists(_declined) };
        if (!HookScript.IsOurs(text))
            return new HookState(Driver, false, false, vms, $"{_file} is not ActorHa's hook") { Obstacle = $"rename {_file}" };
        var why = HookScriptCheck.WhyNot(_file, text, list);
        return new HookState(Driver, true, why is null, vms, why ?? "") { IsOutdated = HookScriptCheck.IsOutdated(text) };
    }

    /// <inheritdoc/>
    public HookReport On(HookSettings settings, IReadOnlyList<string> without)
    {
        if (HookFileAccess.Read(_file) is { } there && !HookScript.IsOurs(there))
            return new HookReport([], [$"{_file} is not ActorHa's hook: rename it"]);
        Directory.CreateDirectory(_folder);
        HookFileAccess.Write(_file, HookScript.Text(settings, host.Root), HookFileAccess.Program, _hooks);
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
        if (HookFileAccess.Read(_file) is not { } text || !HookScript.IsOurs(text))
            return new HookReport(["libvirt has no ActorHa hook"], []);
        File.Delete(_file);
        if (!Directory.EnumerateFileSystemEntries(_folder).Any()) Directory.Delete(_folder);
        return new HookReport([$"{_file} was removed: libvirt starts VMs without checking with ActorHa"], []);
    }

    /// <summary>Sends SIGHUP to libvirt's daemons. A daemon that found no hook at its start does not look again by itself.</summary>
    private IEnumerable<string> Reload()
    {
        foreach (var daemon in Daemons)
        {
            var pid = HookFileAccess.Read(host.At($"/run/{daemon}.pid"))?.Trim();
            // A stopped daemon finds the hook when it starts, and its old process ID may have been reused.
            if (pid is null || HookFileAccess.Read(host.At($"/proc/{pid}/comm"))?.Trim() != daemon) continue;
            if (host.Run("kill", ["-HUP", pid]) is { } why)
                yield return $"{daemon} may not have loaded it yet: run systemctl reload {daemon} ({why})";
        }
    }
}

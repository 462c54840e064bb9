using System.Text.Json;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>What libvirt on this host knew of a VM before the cluster managed it.</summary>
/// <param name="Definition">The cluster's newest definition.</param>
/// <param name="Xml">libvirt's own, where it had one and the cluster's has not changed since.</param>
/// <param name="WasDefined">Whether it had one.</param>
/// <param name="IsOut">It has been taken out; false: that is under way.</param>
internal sealed record TakenDefinition(string Definition, string? Xml, bool WasDefined, bool IsOut)
{
    /// <summary>libvirt had a definition at the last look.</summary>
    public bool IsDefined { get; init; }

    /// <summary>What libvirt called it; null = not noted.</summary>
    public string? Name { get; init; }

    /// <summary>The snapshot and checkpoint records of the VM's last process here.</summary>
    public string Records { get; init; } = "";
}

/// <summary>
/// Those definitions, one file for each VM on this host's disk: they outlive the agent and the boot. They may hold passwords.
/// </summary>
internal sealed class TakenDefinitions(string directory)
{
    private const string Extension = ".json";

    /// <summary>The VMs that there is one of.</summary>
    internal List<VmName> All() => !Directory.Exists(directory)
        ? []
        : [.. Directory.EnumerateFiles(directory, $"*{Extension}").Select(f => new VmName(Path.GetFileNameWithoutExtension(f)))];

    /// <summary>What was taken of a VM; null = nothing yet.</summary>
    internal TakenDefinition? Of(VmName vm)
    {
        try
        {
            return JsonSerializer.Deserialize<TakenDefinition>(File.ReadAllText(FileOf(vm)));
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException or JsonException)
        {
            return null;
        }
    }

    /// <summary>Keeps it: whole, and on the disk, before libvirt forgets its own.</summary>
    internal void Keep(VmName vm, TakenDefinition taken)
    {
        const UnixFileMode own = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        if (OperatingSystem.IsWindows()) throw new PlatformNotSupportedException("libvirt's VMs run on Linux");
        Directory.CreateDirectory(directory, own | UnixFileMode.UserExecute);
        AtomicFile.Write(FileOf(vm), JsonSerializer.Serialize(taken), durable: true, own);
    }

    /// <summary>libvirt has it again.</summary>
    internal void Forget(VmName vm) => File.Delete(FileOf(vm));

    /// <summary>Whether it started with this host when it was last taken out. That outlasts <see cref="Forget"/>.</summary>
    internal bool HadAutostart(VmName vm) => File.Exists(AutostartOf(vm));

    /// <summary>Notes that before the autostart is turned off, and after <see cref="Keep"/>, which makes the folder.</summary>
    internal void NoteAutostart(VmName vm, bool had)
    {
        if (had) AtomicFile.Write(AutostartOf(vm), "", durable: true, AtomicFile.Private);
        else if (HadAutostart(vm)) File.Delete(AutostartOf(vm));
    }

    private string AutostartOf(VmName vm) => Path.Combine(directory, $"{vm}.autostart");

    private string FileOf(VmName vm) => Path.Combine(directory, vm.Value + Extension);
}

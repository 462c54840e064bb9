using System.Text.Json;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>A VM's original definition in this host's libvirt, saved while the cluster manages the VM.</summary>
/// <param name="Definition">The cluster's newest definition.</param>
/// <param name="Xml">libvirt's own, where it had one and the cluster's has not changed since.</param>
/// <param name="WasDefined">Whether libvirt had its own definition.</param>
/// <param name="IsOut">Whether libvirt's definition has been removed; false while the removal is under way.</param>
internal sealed record OriginalDomainDefinition(string Definition, string? Xml, bool WasDefined, bool IsOut)
{
    /// <summary>libvirt had a definition at the last look.</summary>
    public bool IsDefined { get; init; }

    /// <summary>The domain's original name; null if it was not recorded.</summary>
    public string? Name { get; init; }

    /// <summary>The snapshot and checkpoint records of the VM's last process here.</summary>
    public string Records { get; init; } = "";
}

/// <summary>
/// Stores each VM's <see cref="OriginalDomainDefinition"/> in a file that survives reboots. The files may contain passwords.
/// </summary>
internal sealed class OriginalDefinitionStore(string directory)
{
    private const string Extension = ".json";

    /// <summary>The VMs that have a stored definition.</summary>
    internal List<VmName> All() => !Directory.Exists(directory)
        ? []
        : [.. Directory.EnumerateFiles(directory, $"*{Extension}").Select(f => new VmName(Path.GetFileNameWithoutExtension(f)))];

    /// <summary>The stored definition of a VM; null if there is none.</summary>
    internal OriginalDomainDefinition? Of(VmName vm)
    {
        try
        {
            return JsonSerializer.Deserialize<OriginalDomainDefinition>(File.ReadAllText(FileOf(vm)));
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException or JsonException)
        {
            return null;
        }
    }

    /// <summary>Stores a definition atomically and durably. Call this before libvirt's own is removed.</summary>
    internal void Keep(VmName vm, OriginalDomainDefinition taken)
    {
        const UnixFileMode own = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        if (OperatingSystem.IsWindows()) throw new PlatformNotSupportedException("libvirt's VMs run on Linux");
        Directory.CreateDirectory(directory, own | UnixFileMode.UserExecute);
        AtomicFile.Write(FileOf(vm), JsonSerializer.Serialize(taken), durable: true, own);
    }

    /// <summary>Deletes the stored definition, after libvirt has got it back.</summary>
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

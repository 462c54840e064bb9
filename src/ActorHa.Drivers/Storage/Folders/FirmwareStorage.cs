using ActorHa.Core;

namespace ActorHa.Drivers.Storage.Folders;

/// <summary>A file or folder that a guest's firmware writes to. The hypervisor creates a new one where it is missing.</summary>
/// <param name="Path">Where it is on the host.</param>
/// <param name="Content">What it holds, for messages.</param>
internal sealed record FirmwareState(string Path, string Content)
{
    public static FirmwareState Variables(string path) => new(path, "UEFI variables");

    public static FirmwareState Tpm(string path) => new(path, "TPM state");
}

/// <summary>
/// Counts UEFI variables and TPM state as disks. With new or old ones a guest may not find its boot entry, or cannot unlock its disk.
/// </summary>
internal sealed class FirmwareStorage(StorageSystem system, FolderStorage folders) : IStorageKind
{
    private const string Remedy =
        "stop the guest, copy that folder to shared storage, and mount the copy in its place on each host: see docs/libvirt.md";

    private readonly DiskIdentities _identities = new(system);

    /// <summary>Local state is a doubt without an identity, so that its guest needs no command once the state is shared.</summary>
    public DiskFacts Check(VmStorageParts vm, DiskFacts facts)
    {
        foreach (var (path, content) in vm.Firmware)
        {
            if (folders.Unmounted(vm, [path]) is not null) facts = facts.WithMissing(path);
            else if (!IsShared(path)) facts = facts.With(new(path, $"holds its {content} in a local folder", Remedy));
            else if (_identities.Of(path) is { } identity) facts = facts with { Identities = facts.Identities.Add(identity) };
            else facts = facts.WithMissing(path);
        }

        return facts;
    }

    /// <summary>A path that does not exist yet is judged by the nearest folder that does.</summary>
    private bool IsShared(string path)
    {
        for (var at = path; at is not null; at = Path.GetDirectoryName(at))
            if (system.Resolve(at) is { } real) return Mount.Of(system, real) is { IsShared: true };
        return false;
    }
}

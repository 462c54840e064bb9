using ActorHa.Core;
using ActorHa.Drivers.Storage.Lvm;

namespace ActorHa.Drivers.Storage;

/// <summary>A volume that one guest writes to, on storage that its hypervisor takes for shared.</summary>
/// <param name="Name">Its name in the hypervisor.</param>
/// <param name="Path">Its file or device.</param>
/// <param name="IsMountedAtStart">The hypervisor mounts its share, so a local folder of that name means nothing.</param>
internal sealed record HypervisorVolume(string Name, string Path, bool IsMountedAtStart = false);

/// <summary>
/// Identifies the volumes of Proxmox VE, which believes <c>shared 1</c>, and lets two storages lead to one place. A volume is known by its
/// folder or volume group and its name there, because restores and snapshots put a new volume under the same name.
/// </summary>
internal sealed class HypervisorVolumes(DiskIdentities identities, LvmStorage lvm) : IStorageKind
{
    public DiskFacts Check(VmStorageParts vm, DiskFacts facts) =>
        facts with { Identities = facts.Identities.AddRange(vm.SharedVolumes.Select(Identify).OfType<DiskIdentity>()) };

    private DiskIdentity? Identify(HypervisorVolume volume)
    {
        var (name, path, isMountedAtStart) = volume;
        if (lvm.PlaceOf(path) is { } place) return new(name, place, IsExact: true);
        if (DiskIdentities.IsDevice(path)) return identities.Of(path) is { } device ? device with { Name = name } : null;

        if (identities.Of(Path.GetDirectoryName(path)!) is not { } folder) return null;
        var isLocal = folder.IsExact;
        if (isLocal && isMountedAtStart) return null;
        var file = Path.GetFileName(path);
        return new(name, $"{folder.Id}/{file}", folder.IsExact) { NfsId = folder.NfsId is { } id ? $"{id}/{file}" : null };
    }
}

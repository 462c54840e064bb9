using ActorHa.Drivers.Storage;
using ActorHa.Drivers.Tests.Journal;
using ActorHa.Testing;

namespace ActorHa.Drivers.Tests.Storage;

/// <summary>A loop device stands for a LUN, and a write to its file for one by the other host.</summary>
[Trait("Needs", "root")]
public sealed class CachedPagesTests
{
    [NeedsFact("losetup", root: true)]
    public async Task A_start_reads_what_the_other_host_has_written_although_this_host_had_cached_the_device()
    {
        var lun = Path.GetTempFileName();
        await File.WriteAllBytesAsync(lun, new byte[1 << 20]);
        var device = Programs.Run("losetup", "--find", "--show", lun).Trim();
        try
        {
            // A scanner or a backup program keeps the device open, and so its pages cached.
            using var held = File.OpenHandle(device, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
            var first = new byte[1];
            RandomAccess.Read(held, first, 0);
            using (var other = File.OpenHandle(lun, FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
                RandomAccess.Write(other, [7], 0);

            var storage = new HostStorage(new StorageSystem(), _ => { }) { Authority = new ScriptedHost() };
            Assert.Null(await storage.PrepareAsync(ScriptedHost.Vm, () => new([device], []), CancellationToken.None));
            RandomAccess.Read(held, first, 0);
            Assert.Equal(7, first[0]);
        }
        finally
        {
            Programs.Run("losetup", "--detach", device);
            File.Delete(lun);
        }
    }
}

using System.Diagnostics;
using System.Text.Json;
using ActorHa.ProxmoxStandIn.Machines;

namespace ActorHa.ProxmoxStandIn.Replication;

/// <summary>What a run calls on its target.</summary>
internal sealed class Receiving(StandInNode node)
{
    private readonly ZfsPool _pool = new(node);

    /// <summary>The file with the second half of a stream.</summary>
    internal static string RestOf(string stream) => $"{stream}.rest";

    /// <summary>pve-manager, <c>prepare_local_job</c>: prints the snapshots, and destroys volumes that the job no longer sends.</summary>
    internal void Prepare(string job, string[] wanted, long lastSync)
    {
        var vm = VmOfOtherNode(job);
        var volumes = wanted.Select(volume => volume.Split(':')[0]).Distinct().SelectMany(storage => _pool.VolumesOf(storage, vm));
        var snapshots = volumes.ToDictionary(volume => volume, volume => _pool.Prune(volume, job, lastSync));
        foreach (var volume in snapshots.Keys.Except(wanted).Where(volume => snapshots[volume].Exists(s => ZfsPool.IsOf(job, s))))
            _pool.Run("destroy", "-r", _pool.DatasetOf(volume));
        Console.WriteLine(JsonSerializer.Serialize(snapshots));
    }

    /// <summary>pve-manager, <c>finalize_local_job</c>.</summary>
    internal void Finish(string job, string[] volumes, long lastSync)
    {
        VmOfOtherNode(job);
        foreach (var volume in volumes) _pool.Prune(volume, job, lastSync);
    }

    /// <summary><c>pvesm import</c> (pve-storage, <c>volume_import</c>). It asks neither where the VM is, nor whether it runs.</summary>
    internal int Import(string[] words)
    {
        if (words is not ["import", var volume, "zfs", var stream, .. var rest]) throw Pvesr.Unknown(node, "pvesm", words);
        var (dataset, from) = (_pool.DatasetOf(volume), new Options(rest)["-base"]);
        var known = from is null ? dataset : $"{dataset}@{from}";
        var exists = _pool.Try("get", "-H", "name", known);
        if (exists == (from is null)) throw new PveException($"'{known}' {(exists ? "exists already" : "is missing")}");
        try
        {
            using var zfs = _pool.Start("recv", "-F", "--", dataset);
            Feed(zfs, stream);
            ZfsPool.Finish(zfs);
            return 0;
        }
        catch (PveException)
        {
            _pool.Try(from is null ? "destroy" : "rollback", "-r", "--", known);
            throw;
        }
    }

    private static void Feed(Process zfs, string stream)
    {
        try
        {
            using var input = zfs.StandardInput.BaseStream;
            foreach (var part in (string[])[stream, RestOf(stream)])
            {
                while (!File.Exists(part))
                    if (zfs.WaitForExit(50)) return;
                input.Write(File.ReadAllBytes(part));
                File.Delete(part);
            }
        }
        catch (IOException)
        {
            // zfs has ended, and says why.
        }
    }

    private string VmOfOtherNode(string job)
    {
        var vm = job.Split('-')[0];
        return node.GuestsOf(node.Name).Contains(vm) ? throw new PveException($"guest '{vm}' is on local node") : vm;
    }
}

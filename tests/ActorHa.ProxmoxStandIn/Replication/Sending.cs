using System.Text.Json;
using ActorHa.ProxmoxStandIn.Machines;

namespace ActorHa.ProxmoxStandIn.Replication;

/// <summary>One run of a job, on its source (pve-guest-common, <c>Replication</c>).</summary>
internal sealed class Sending(StandInNode node, Job job)
{
    private readonly ZfsPool _pool = new(node);
    private readonly JobStates _states = new(node);
    private readonly long _began = DateTimeOffset.UtcNow.ToUnixTimeSeconds();

    private string Snapshot => Job.SnapshotOf(job.Id, _began);

    /// <summary>The lock that a VM's runs and migrations share.</summary>
    internal static IDisposable Lock(StandInNode node, string vm, int seconds) =>
        FileLock.Take(Path.Combine(node.Run, $"pve-migrate-{vm}"), seconds, $"/var/lock/pve-manager/pve-migrate-{vm}");

    /// <summary>The caller holds <see cref="Lock"/>. Whether the job is disabled is not asked here.</summary>
    internal void Run()
    {
        var state = _states.Of(job) with { LastTry = _began, Pid = Environment.ProcessId };
        _states.Write(job, state);
        try
        {
            Replicate(state);
            _states.Write(job, new JobState(_began, _began));
        }
        catch (PveException e)
        {
            _states.Write(job, state with { FailCount = state.FailCount + 1, Error = e.Message, Pid = null });
            throw;
        }
    }

    private void Replicate(JobState state)
    {
        if (_began <= state.LastSync) throw new PveException($"start time before last sync ({_began} <= {state.LastSync})");
        var volumes = _pool.ReplicatedVolumesOf(Configuration.OfGuest(node, job.Vm));
        var here = volumes.ToDictionary(volume => volume, volume => _pool.Prune(volume, job.Id, state.LastSync));
        var there = JsonSerializer.Deserialize<Dictionary<string, List<ZfsSnapshot>>>(
            Checked(There(["pvesr", "prepare-local-job", job.Id, .. volumes, "--last_sync", $"{state.LastSync}"])))!;
        var last = Job.SnapshotOf(job.Id, state.LastSync);
        var bases = volumes.Where(there.ContainsKey).ToDictionary(v => v, v => BaseOf(v, [.. here[v].Intersect(there[v])], last));
        try
        {
            volumes.ForEach(volume => _pool.Snapshot(volume, Snapshot));
            volumes.ForEach(volume => Send(volume, bases.GetValueOrDefault(volume)));
        }
        catch (PveException)
        {
            // What has reached the target stays there.
            volumes.ForEach(volume => _pool.DeleteSnapshot(volume, Snapshot));
            throw;
        }

        _states.Write(job, state with { LastSync = _began });
        foreach (var volume in volumes.Where(v => here[v].Exists(s => s.Name == last))) _pool.DeleteSnapshot(volume, last);
        There(["pvesr", "finalize-local-job", job.Id, .. volumes, "--last_sync", $"{_began}"]);
    }

    private string BaseOf(string volume, List<ZfsSnapshot> common, string last)
    {
        var configuration = Configuration.OfGuest(node, job.Vm);
        var usable = common
            .Where(s => s.Name.StartsWith("__replicate_", StringComparison.Ordinal) || configuration.Snapshot(s.Name) is not null);
        return (common.Find(s => s.Name == last) ?? usable.MaxBy(s => s.Created))?.Name
            ?? throw new PveException($"No common base snapshot on volume(s) {volume}");
    }

    /// <summary>The stream goes through two files, so that the receiver goes on waiting if this node dies, as it does with ssh.</summary>
    private void Send(string volume, string? from)
    {
        HoldAt($"before {volume}");
        string[] since = from is null ? [] : ["-I", from], onto = from is null ? [] : ["-base", from];
        var stream = _pool.Run(["send", "-Rpv", .. since, "--", $"{_pool.DatasetOf(volume)}@{Snapshot}"]);
        var file = Path.Combine(node.Store, $"{Guid.NewGuid():n}.stream");
        File.WriteAllBytes(file, stream[..(stream.Length / 2)]);
        File.WriteAllBytes($"{file}.new", stream[(stream.Length / 2)..]);
        string[] import = ["pvesm", "import", volume, "zfs", file, "-with-snapshots", "1", "-snapshot", Snapshot, "-allow-rename", "0"];
        var received = Task.Run(() => There([.. import, .. onto]));
        HoldAt($"within {volume}");
        File.Move($"{file}.new", Receiving.RestOf(file));
        Checked(received.Result);
    }

    private void HoldAt(string step)
    {
        for (var hold = node.ReplicationHold(step); File.Exists(hold); Thread.Sleep(50)) File.WriteAllText($"{hold}.reached", "");
    }

    private SshAnswer There(string[] words) => Ssh.Run(node with { Name = job.Target }, words);

    private static string Checked(SshAnswer answer) => answer.Code == 0 ? answer.Said : throw new PveException(answer.Said);
}

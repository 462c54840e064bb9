namespace ActorHa.ProxmoxStandIn.Replication;

/// <summary>A replication job.</summary>
internal sealed record Job(Section Section)
{
    internal string Id => Section.Id;

    internal string Vm => Id.Split('-')[0];

    internal string Target => Section.Settings["target"];

    internal string? Source => Section.Settings.GetValueOrDefault("source");

    internal bool IsDisabled => Section.Settings.GetValueOrDefault("disable") == "1";

    internal static string SnapshotOf(string job, long time) => $"__replicate_{job}_{time}__";
}

/// <summary>The cluster's <c>replication.cfg</c> (pve-guest-common, <c>ReplicationConfig</c>).</summary>
internal sealed class Jobs(StandInNode node)
{
    private const string Name = "replication.cfg";

    internal List<Job> All() => [.. Section.Read(node, Name).Select(section => new Job(section))];

    internal Job Find(string id) => All().Find(job => job.Id == id) ?? throw new PveException($"no such job '{id}'");

    /// <summary><c>pvesr create-local-job</c> (pve-manager, <c>API2::ReplicationConfig</c>).</summary>
    internal void Create(string id, string target, string schedule)
    {
        var vm = id.Split('-')[0];
        var source = node.Nodes.FirstOrDefault(each => node.GuestsOf(each).Contains(vm))
            ?? throw new PveException($"Guest '{vm}' does not exist.");
        if (!node.Nodes.Contains(target)) throw new PveException($"Target '{target}' does not exist.");
        if (target == source) throw new PveException("Source and target must not be identical");
        Rewrite(jobs =>
        {
            if (jobs.Exists(job => job.Id == id)) throw new PveException($"replication job '{id}' already exists");
            jobs.Add(new(new("local", id, new() { ["target"] = target, ["schedule"] = schedule, ["source"] = source })));
        });
    }

    /// <summary><c>remove_vmid_jobs</c>: the replicas stay.</summary>
    internal void RemoveAllOf(string vm) => Rewrite(jobs => jobs.RemoveAll(job => job.Vm == vm));

    internal void SetDisabled(string id, bool isDisabled)
    {
        Find(id);
        Change(job => job.Id == id, settings => settings["disable"] = isDisabled ? "1" : "0");
    }

    /// <summary>The VM has changed nodes: all its jobs have a new source, and the one that led there now leads back.</summary>
    internal void Reverse(string vm, string from, string to) => Change(job => job.Vm == vm, settings =>
    {
        if (settings["target"] == to) settings["target"] = from;
        settings["source"] = to;
    });

    /// <summary>The jobs of this node's VMs. Asking reverses those whose VM has come here, also disabled ones.</summary>
    internal List<Job> Local()
    {
        List<Job> Here() => All().FindAll(job => node.GuestsOf(node.Name).Contains(job.Vm));
        foreach (var job in Here().Where(job => job.Source != node.Name)) Reverse(job.Vm, job.Source ?? node.Name, node.Name);
        return Here().FindAll(job => job.Target != node.Name);
    }

    private void Change(Func<Job, bool> which, Action<Dictionary<string, string>> change) =>
        Rewrite(jobs => jobs.Where(which).ToList().ForEach(job => change(job.Section.Settings)));

    private void Rewrite(Action<List<Job>> change)
    {
        using var held = FileLock.Take(Path.Combine(node.Store, "replication.lock"), seconds: 10);
        var jobs = All();
        change(jobs);
        try
        {
            var path = Path.Combine(node.Mount, Name);
            File.WriteAllText($"{path}.tmp.{Environment.ProcessId}", string.Concat(jobs.Select(job => job.Section)));
            File.Move($"{path}.tmp.{Environment.ProcessId}", path, overwrite: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new PveException($"unable to write '/etc/pve/{Name}': {e.Message}");
        }
    }
}

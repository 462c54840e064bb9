using System.Collections.Concurrent;
using System.Collections.Immutable;
using ActorHa.Configuration.Proxmox;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Proxmox.Replication;

/// <summary>A VM's jobs. They are changed only by <c>pvesr</c>, which takes the cluster's lock on their file. All calls block.</summary>
internal sealed class ReplicationJobs(ProxmoxOptions options, ProxmoxProgramRunner programs, MemberName self, Action<string> log)
{
    private readonly ConcurrentDictionary<string, string> _endedRuns = new();

    /// <summary>See <see cref="ReplicationFacts.Jobs"/>.</summary>
    internal ImmutableArray<ReplicationJob> Of(ReplicatedVm vm)
    {
        var file = $"{options.HostRoot}/var/lib/pve-manager/pve-replication-state.json";
        var states = vm.File.Node == self && File.Exists(file) ? File.ReadAllText(file) : "";
        ReplicationJob? Describe(ProxmoxReplicationJob job) =>
            vm.TargetOf(job) is not { } target ? null : new(job.Id, target, job.IsEnabled)
            {
                Failure = job.FailureOn(vm.Home, states, () => LogOf(job)),
                LastRun = job.LastRunOn(vm.Home, states),
            };
        return [.. vm.Jobs.Select(Describe).OfType<ReplicationJob>().OrderBy(job => job.Id, StringComparer.Ordinal)];
    }

    /// <summary>Null when all are disabled, else why not.</summary>
    internal string? Disable(IEnumerable<ProxmoxReplicationJob> jobs) => Switch("disable", jobs.Where(job => job.IsEnabled));

    /// <summary>Null when all are enabled, else why not. They run within a minute.</summary>
    internal string? Enable(ReplicatedVm vm, List<ProxmoxReplicationJob> jobs)
    {
        if ((Reverse(vm) ?? Switch("enable", jobs.Where(job => !job.IsEnabled))) is { } why) return why;
        // This fails if the run has begun already.
        foreach (var job in jobs) Pvesr(vm.Id, "schedule-now", job.Id);
        return null;
    }

    /// <summary>Runs the job to a host now. Null when that run is complete, else why not.</summary>
    internal string? Run(ReplicatedVm vm, MemberName target)
    {
        if (vm.Jobs.Find(job => vm.TargetOf(job) == target) is not { } job) return $"no replication job leads to {target}";
        if (!job.IsEnabled) return $"the job {job.Id} is disabled";
        if (Reverse(vm) is { } why) return why;
        return Pvesr(vm.Id, "run", "--id", job.Id) is { } said ? Of(vm).First(one => one.Id == job.Id).Failure ?? said : null;
    }

    /// <summary>
    /// Proxmox reverses jobs whenever it lists their states, at least once a minute. Until then, <c>qm migrate</c> finds no job that leads
    /// back. Returns null, or why it has failed.
    /// </summary>
    internal string? Reverse(ReplicatedVm vm) => vm.Jobs.Exists(job => job.AwaitsReversal(vm.Home)) ? Pvesr(vm.Id, "status") : null;

    /// <summary>The log of the last run that has ended. The next run overwrites the file, while the state still has the failure.</summary>
    private string LogOf(ProxmoxReplicationJob job)
    {
        var file = options.HostRoot + job.Log;
        var text = File.Exists(file) ? File.ReadAllText(file) : "";
        if (text.Contains(": end replication job", StringComparison.Ordinal)) _endedRuns[job.Id] = text;
        return _endedRuns.GetValueOrDefault(job.Id, "");
    }

    private string? Switch(string command, IEnumerable<ProxmoxReplicationJob> jobs)
    {
        foreach (var job in jobs)
        {
            if (Pvesr(job.Guest, command, job.Id) is { } why) return why;
            log($"the replication job {job.Id} was {command}d");
        }
        return null;
    }

    /// <summary>Runs <c>pvesr</c> without a timeout, because it limits its own waits for locks.</summary>
    private string? Pvesr(string id, params string[] words) =>
        programs.RunAsync(options.Pvesr, $"{id}.pvesr", words, []).GetAwaiter().GetResult() is { Succeeded: false } end
            ? $"pvesr {string.Join(' ', words)}: {end.LastOutput}"
            : null;
}

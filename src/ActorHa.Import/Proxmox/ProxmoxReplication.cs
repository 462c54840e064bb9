using ActorHa.Configuration.Proxmox;
using ActorHa.Hocon;

namespace ActorHa.Import;

/// <summary>
/// Proposes <c>max-data-loss</c> for a VM that Proxmox VE replicates. Only the operator can accept a loss, so the key is never set.
/// </summary>
internal sealed class ProxmoxReplication(ProxmoxStorages storages, ProxmoxVmFile from)
{
    private const long MinMinutes = 5;

    private readonly List<(ProxmoxReplicationJob Job, Origin At)> _jobs = storages.JobsOf(from.Vmid, from.Node);

    /// <summary>Whether a job sends this local drive.</summary>
    public bool Sends(string drive, string storage) =>
        _jobs.Count > 0 && ProxmoxVolume.WhyNotReplicated(from.Vmid, new(drive), storages.Find(storage)) is null;

    /// <summary>Goes by the job that runs most often, because a failover takes the newest replica.</summary>
    public void Propose(VmDraft vm, ProxmoxNodeDependencies ties, ImportReport report)
    {
        if (_jobs.Count == 0) return;
        var (job, at) = _jobs.MinBy(each => (!each.Job.IsEnabled, ProxmoxSchedule.LongestGap(each.Job.Schedule) ?? TimeSpan.MaxValue));
        var copies = $"{vm.Name}: the replication job {job.Id} copies its disks to {job.TargetFrom(from.Node)}";
        if (ties.HostBindings.Count > 0 || !ties.HasReplicatedDisks)
        {
            report.Unsafe(at, $"{copies}. The job keeps running, but ActorHa does not start this VM from the replica");
            return;
        }

        var bound = BoundFor(job);
        vm.Proposals.Add(("max-data-loss", bound ?? "DURATION"));
        if (ties.HasSharedDisks) vm.Proposals.Add(("mixed-disks", "yes"));
        var when = job.IsEnabled ? $"schedule {job.Schedule}" : "it is disabled";
        var mixed = ties.HasSharedDisks ? ", and its shared disks would be newer than the others" : "";
        var warning = $"{copies} ({when}). A failover would lose the writes since the last run{mixed}. "
            + "The VM is neither moved nor failed over until you accept that: "
            + $"actorha vm set {vm.Name} {string.Join(' ', vm.Proposals.Select(key => $"{key.Key}={key.Value}"))}";
        report.Unsafe(at, warning);
        if (bound is not null && job.IsEnabled && !ties.HasSharedDisks) vm.Proposal = warning;
    }

    /// <summary>Twice the longest gap, which leaves time for the run itself; null if the schedule is not understood.</summary>
    private static string? BoundFor(ProxmoxReplicationJob job) => ProxmoxSchedule.LongestGap(job.Schedule) is { } gap
        ? Units.Print(TimeSpan.FromMinutes(Math.Max(MinMinutes, 2 * (long)gap.TotalMinutes)))
        : null;
}

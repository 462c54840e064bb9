using ActorHa.Core;
using ActorHa.Ports.Api;
using Prometheus;

namespace ActorHa.Dashboard.Monitoring;

/// <summary>
/// The cluster as Prometheus metrics. Each export has a registry of its own, so a VM that was removed leaves no series behind.
/// </summary>
internal sealed class ClusterMetrics
{
    private const double Mebibyte = 1 << 20;

    private readonly CollectorRegistry _registry = Metrics.NewCustomRegistry();
    private readonly MetricFactory _factory;

    private ClusterMetrics() => _factory = Metrics.WithCustomRegistry(_registry);

    /// <summary>The text of <c>/metrics</c>.</summary>
    public static byte[] Export(DashboardSnapshot picture)
    {
        var metrics = new ClusterMetrics();
        metrics.AddCluster(picture);
        metrics.AddMembers(picture.Status.Members);
        metrics.AddVms(picture.Status.Vms);
        metrics.AddReplicas([.. picture.Status.Vms.Where(vm => vm.Replication is not null)]);
        metrics.AddUnprotected(picture.Status.Members);
        metrics.AddFailovers(picture);
        using var text = new MemoryStream();
        metrics._registry.CollectAndExportAsTextAsync(text).GetAwaiter().GetResult();
        return text.ToArray();
    }

    private void AddCluster(DashboardSnapshot picture)
    {
        var status = picture.Status;
        _factory.CreateGauge("actorha_info", "The answering member.", "cluster", "name", "role", "version")
            .WithLabels(status.Cluster, status.Member, status.Role, picture.Version).Set(1);
        Gauge("healthy", "1 if actorha status would exit with 0.", One(status.IsHealthy()));
        Gauge("quorate", "1 if a majority accepts this member's writes.", One(status.Quorate));
        Gauge("maintenance", "1 while maintenance is on.", One(status.Maintenance.On));
        Gauge("observing", "1 in observe mode.", One(status.Observing));
        Gauge("journal_index", "The newest journal entry that this member has read.", status.Index);
        // Kinds without an alarm have a series too, so that a graph shows when one ended.
        var alarms = picture.Alarms.ToLookup(alarm => alarm.Name);
        var kinds = Enum.GetValues<AlarmKind>().Select(kind => kind.Name()).Union(alarms.Select(kind => kind.Key));
        Gauges("alarms", "Active alarms of this kind.", "alarm", kinds, kind => kind, kind => alarms[kind].Count());
        foreach (var path in status.Links ?? [])
            _factory.CreateGauge("actorha_link_up", "1 if this member hears the peer on the link.", "link", "peer")
                .WithLabels(path.Link, path.Peer).Set(One(path.Up));
        if (status.Beats is not { } beats) return;
        _factory.CreateCounter("actorha_heartbeats_sent_total", "Heartbeats that this agent has sent.").IncTo(beats.Sent);
        _factory.CreateCounter("actorha_heartbeats_late_total", "Heartbeats that it sent more than an interval late.").IncTo(beats.Late);
    }

    private void AddMembers(IReadOnlyList<MemberDto> members)
    {
        var hosts = members.Where(member => member.Role == "host").ToList();
        Member("up", "1 if this member receives its heartbeats.", m => One(m.Verdict is "alive" or "degraded"));
        Member("etcd_sync_seconds", "How long its etcd's disk took to sync, on average over a minute.", m => m.SyncMs / 1000);
        Host("protected", "1 if the host can be fenced.", h => One(h.Protection is { Ready: true }));
        Host("standby", "1 while the host is in standby.", h => One(h.Standby is not null));
        Host("recent_fences", "How often the host was fenced recently.", h => h.Fences);
        Host("memory_used_bytes", "Memory that the host's VMs take.", h => h.MemoryUsedMb * Mebibyte);
        Host("memory_capacity_bytes", "Memory that VMs may take on the host.", h => h.MemoryTotalMb * Mebibyte);

        void Member(string name, string help, Func<MemberDto, double?> of) =>
            Gauges($"member_{name}", help, "member", members, m => m.Name, of);

        void Host(string name, string help, Func<MemberDto, double?> of) => Gauges($"host_{name}", help, "host", hosts, h => h.Name, of);
    }

    private void AddVms(IReadOnlyList<VmDto> vms)
    {
        Vm("wanted", "1 unless the VM was stopped on purpose.", vm => vm.Wanted);
        Vm("running", "1 if the VM runs and is not paused.", vm => vm is { Condition: GuestCondition.Runs, Paused: false });
        Vm("down", "1 if the VM should run, and does not serve its users.", vm => vm.IsDown);
        Vm("needs_person", "1 if the VM is down, and waiting will not help.", vm => vm.Condition == GuestCondition.NeedsPerson);
        const string answers = "1 if the guest of a running VM with a health block has not failed, and its probes answer.";
        Gauges("vm_guest_answers", answers, "vm", vms, vm => vm.Name, vm => vm.Guest is { } guest ? One(guest.Answers) : null);
        var places = _factory.CreateGauge("actorha_vm_host_info", "The host that has the VM.", "vm", "host");
        foreach (var vm in vms.Where(vm => vm.Host is not null)) places.WithLabels(vm.Name, vm.Host!).Set(1);

        void Vm(string name, string help, Func<VmDto, bool> of) => Gauges($"vm_{name}", help, "vm", vms, vm => vm.Name, vm => One(of(vm)));
    }

    private void AddReplicas(IReadOnlyList<VmDto> vms)
    {
        Replica("loss_seconds", "How much of the VM's writes its newest replica lacks at most.", r => r.LossSeconds);
        Replica("max_loss_seconds", "The VM's max-data-loss.", r => r.MaxLossSeconds);
        Replica("usable", "1 if the VM could fail over to a replica.", r => One(r.IsProtected));
        Replica("kept_bytes", "Space that the copies take which were kept after failovers.", r => r.Kept.Sum(copy => copy.Bytes));

        void Replica(string name, string help, Func<ReplicationDto, double?> of) =>
            Gauges($"replica_{name}", help, "vm", vms, vm => vm.Name, vm => of(vm.Replication!));
    }

    private void AddUnprotected(IReadOnlyList<MemberDto> members)
    {
        const string help = "Guests on the host that are neither managed nor ignored.";
        var hosts = members.Where(member => member.Unmanaged is not null).ToList();
        Gauges("host_unprotected_guests", help, "host", hosts, host => host.Name, host => host.Unmanaged!.Count(guest => !guest.Ignored));
        var guests = _factory.CreateGauge("actorha_unprotected_guest_info", "An unmanaged guest, not ignored.", "host", "id", "name");
        foreach (var host in hosts)
            foreach (var guest in host.Unmanaged!.Where(guest => !guest.Ignored)) guests.WithLabels(host.Name, guest.Id, guest.Name).Set(1);
    }

    private void AddFailovers(DashboardSnapshot picture)
    {
        const string stranded = "VMs that would stay down if the host died now, although they are meant to fail over.";
        Gauges("forecast_stranded_vms", stranded, "host", picture.Forecast.Hosts, host => host.Host, host => host.Stranded);
        var last = picture.Failovers.DistinctBy(failover => failover.Host).ToList();
        Last("timestamp", "When the host's last failover was noticed.", f => f.Request.When.ToUnixTimeMilliseconds() / 1000.0);
        Last("duration", "The time from its last heartbeat until the last VM ran again.", f => f.Took?.TotalSeconds);

        void Last(string name, string help, Func<PastFailover, double?> of) =>
            Gauges($"last_failover_{name}_seconds", help, "host", last, failover => failover.Host.Value, of);
    }

    private static double One(bool isSo) => isSo ? 1 : 0;

    private void Gauge(string name, string help, double value) => _factory.CreateGauge($"actorha_{name}", help).Set(value);

    private void Gauges<T>(string name, string help, string label, IEnumerable<T> items, Func<T, string> nameOf, Func<T, double?> valueOf)
    {
        var gauge = _factory.CreateGauge($"actorha_{name}", help, label);
        foreach (var item in items)
            if (valueOf(item) is { } value) gauge.WithLabels(nameOf(item)).Set(value);
    }
}

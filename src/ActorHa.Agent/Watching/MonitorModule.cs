using ActorHa.Agent.Modules;
using ActorHa.Agent.Os;
using ActorHa.Agent.Vms;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Hooks;
using ActorHa.Ports;
using ActorHa.Ports.Api;
using ActorHa.Setup.Services;

namespace ActorHa.Agent.Watching;

/// <summary>Monitors etcd, disks, redundancy and certificates, exchanges alarms with the other members, and logs them.</summary>
public sealed class MonitorModule
{
    private const AlarmTargets Logged = AlarmTargets.People | AlarmTargets.Log;

    /// <summary>Registers the module.</summary>
    public MonitorModule(AgentContext agent, VmModule vms)
    {
        var (self, settings, time) = (agent.Who.Name, agent.Settings, TimeProvider.System);
        agent.Alarms.Add(() => agent.Processor.Alarms, Logged | AlarmTargets.Peers);
        Etcd = AddEtcd(agent);

        var disks = new DiskMonitor(self, NeededFolders(settings)) { IsInContainer = WitnessContainer.IsThis(LocalMachine.This) };
        agent.Jobs.Add("disk monitor", disks.RunAsync);
        agent.Alarms.Add(() => disks.Alarms, Logged | AlarmTargets.Peers);

        AddRedundancy(agent);

        Certificates = new CertificateMonitor(self, settings.Etcd.Tls, () => agent.Parts.Figures.Certificates, time);
        agent.Jobs.Add("certificate monitor", Certificates.RunAsync);
        agent.Alarms.Add(() => Certificates.All, Logged);
        agent.Alarms.Add(() => Certificates.Own, AlarmTargets.Peers);

        PeerAlarms = new PeerAlarmExchange(self, () => agent.Alarms.For(AlarmTargets.Peers), time)
        {
            StatusAlarmsHere = () => agent.Alarms.OwnFor(AlarmTargets.Status),
            FenceChecksHere = () => agent.ReadModel.Now?.View.Protections,
            PausedHere = () => vms.Guests.Paused,
            ProxmoxQuorumHere = () => vms.QuorumDevice?.Quorum,
            UnreachedHere = () => Etcd.Unreached,
            SnapshotsHere = () => agent.ReadModel.Now is { } now ? SenderClocks.Replicas(now.State, now.View) : [],
            CopiedHere = () => agent.Hypervisor?.Progress,
        };
        agent.Alarms.Add(() => PeerAlarms.Alarms, Logged | AlarmTargets.FromPeers);
        agent.Alarms.Add(() => PeerAlarms.Findings, AlarmTargets.Status | AlarmTargets.FromPeers);

        agent.Alarms.Add(() => agent.Jobs.Alarms, AlarmTargets.People | AlarmTargets.Peers);
        agent.Jobs.Add("alarm log", new AlarmLogger(() => agent.Alarms.For(AlarmTargets.Log), agent.Logs.CreateLogger("agent")).RunAsync);
    }

    /// <summary>Knows which etcd members respond.</summary>
    public EtcdHealthMonitor Etcd { get; }

    /// <summary>Knows when certificates expire.</summary>
    public CertificateMonitor Certificates { get; }

    /// <summary>The alarms and observations that members tell each other with their quorum probes.</summary>
    public PeerAlarmExchange PeerAlarms { get; }

    private static EtcdHealthMonitor AddEtcd(AgentContext agent)
    {
        var (self, metrics) = (agent.Who.Name, agent.Parts.Figures);
        MemberName[] others = [.. agent.Settings.Peers.Where(peer => peer.Value.Etcd is not null).Select(peer => peer.Key)];
        var health = new EtcdHealthMonitor(agent.Parts.Probe, [self, .. others], agent.Commands.Tell, TimeProvider.System)
        {
            GathersEvidence = () => agent.ReadModel.Now is { } now && VoterEvidence.IsNeededBy(now.State, self),
        };
        foreach (var (name, job) in agent.Parts.StoreJobs) agent.Jobs.Add(name, job);
        agent.Jobs.Add("etcd health", health.RunAsync);
        agent.Alarms.Add(() => agent.ReadModel.Now is { } now ? Silent(now.State, now.View) : []);
        agent.Alarms.Add(() => EtcdAlarms.Of(metrics.Members), Logged);
        agent.Alarms.Add(() => EtcdAlarms.Behind(self, others.Length, LargeLost()) is { } alarm ? [alarm] : [], Logged);
        return health;

        static IEnumerable<AlarmDto> Silent(ClusterState s, View v) =>
            SilentVoters.Alarms(s, v).Select(alarm => AlarmKind.EtcdSilent.Raise(alarm.Because, alarm.Voter.Value));

        // Without processor time, a large request times out on any network.
        IReadOnlyList<MemberName> LargeLost() => agent.Processor.IsLasting ? [] : metrics.LargeLost;
    }

    private static void AddRedundancy(AgentContext agent)
    {
        var (bonds, multipaths) = (new Bonds(), new MultipathDevices(Path.Combine(agent.Settings.StateDir, "multipath-paths")));
        var monitor = new RedundancyMonitor(agent.Who.Name, Faults, TimeProvider.System);
        agent.Jobs.Add("redundancy monitor", monitor.RunAsync);
        agent.Alarms.Add(() => monitor.Alarms, Logged | AlarmTargets.Peers);

        List<string> Faults() => [.. bonds.Faults(), .. multipaths.Faults(OfGuests())];

        List<string> OfGuests() => [.. agent.ReadModel.Now?.View.Storage.Values.SelectMany(disks => disks.Multipaths).Distinct() ?? []];
    }

    private static List<MonitoredFolder> NeededFolders(MemberSettings settings)
    {
        List<MonitoredFolder> all =
        [
            new(settings.Etcd.DataDir, "etcd's data", IsOwn: false),
            new(settings.StateDir, "the agent's state", IsOwn: true),
            new(Path.GetDirectoryName(settings.ApiSocket) ?? "/", "the agent's socket", IsOwn: true),
        ];
        if (settings.Role == MemberRole.Host) all.Add(new(settings.Qemu.RuntimeDir, "sockets of running VMs", IsOwn: true));
        return all;
    }
}

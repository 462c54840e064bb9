using System.Net;
using System.Net.NetworkInformation;
using ActorHa.Agent.Clustering;
using ActorHa.Agent.Guests;
using ActorHa.Agent.Modules;
using ActorHa.Agent.Vms;
using ActorHa.Agent.Watching;
using ActorHa.Core;
using ActorHa.Hooks;
using ActorHa.Ports.Api;
using ActorHa.Setup;
using ActorHa.Setup.Checks;

namespace ActorHa.Agent.Setup;

/// <summary>Checks this machine for <c>actorha doctor</c>. The findings go out with this member's status report.</summary>
public static class DoctorModule
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10), UntilFirst = TimeSpan.FromSeconds(1);

    /// <summary>Registers its job. The checks run in the background because a cluster's file system may hang.</summary>
    public static void Register(AgentContext agent, ClusterModule cluster, VmModule vms)
    {
        IReadOnlyList<FindingDto>? findings = null;
        cluster.LocalStatus.Findings = () =>
            findings is null ? null : [.. findings, .. vms.QuorumDevice?.Findings ?? [], .. UnfinishedProcedures.On(agent.Who.Name.Value)];
        var card = new Lazy<string?>(() => InterfaceOf(agent.Settings.Heartbeat.Listen.Address));
        agent.Jobs.Add("machine checks", async stop =>
        {
            while (findings is null)
            {
                await Task.Delay(UntilFirst, stop);
                Check();
            }

            await PeriodicLoop.RunAsync(Interval, TimeProvider.System, Check, stop, atOnce: false);
        });

        void Check()
        {
            if (agent.ReadModel.Now is not { State: { ConfigNumber: > 0 } state, View: var view }) return;
            var self = agent.Who.Name;
            var machine = CheckedMachine.Of(LocalMachine.This, agent.Settings, state.Config) with
            {
                Interface = card.Value,
                LinkInterfaces = LinkInterfaces(LinkPlan.Of(state.Config), self),
                RoundTrips = agent.Parts.RoundTrips,
                Secrets = agent.Parts.Secrets,
                Unfenced = [.. view.Protections.Where(check => !check.Value.Ready).Select(check => check.Key)],
                IsObserving = state.IsObserving,
            };
            var storage = Delays(state, self)
                .Concat(DiskWarnings.OfStoppedVms(state, view))
                .Concat(DiskWarnings.OfRoomForCopies(state, view));
            var grown = MemoryChecks.GrownVms(state.Config, view.Described.Values);
            cluster.LocalStatus.Bridges = GuestBridges.Of(machine);
            var guests = storage.Concat(grown).Concat(StrandedGuests.Of(state, view));
            findings = [.. guests, .. DeviceWarnings(view), .. Trust(agent, state), .. MachineChecks.Run(machine)];
        }
    }

    private static string? InterfaceOf(IPAddress address) => NetworkInterface.GetAllNetworkInterfaces()
        .FirstOrDefault(card => card.GetIPProperties().UnicastAddresses.Any(own => own.Address.Equals(address)))?.Name;

    private static Dictionary<string, string> LinkInterfaces(LinkPlan plan, MemberName self) => plan.LinksOf(self)
        .Select(link => (Link: link, Card: InterfaceOf(IPAddress.Parse(plan.AddressOf(link, self)!))))
        .Where(each => each.Card is not null)
        .ToDictionary(each => each.Link, each => each.Card!);

    private static IEnumerable<FindingDto> Trust(AgentContext agent, ClusterState s)
    {
        var files = new SetupFiles(LocalMachine.This);
        if (s.Trust?.Key is not null || !files.AreUsedBy(agent.Settings) || !File.Exists(files.Peers)) yield break;
        yield return new(
            FirstRotationJob.Finding,
            agent.Who.Cluster,
            IsSerious: false,
            "whoever has the files of any member, also of a witness or a removed one, is root on the hosts",
            "the hosts replace the secrets once all members are up, upgraded, and installed from the package (SECURITY.md)");
    }

    private static IEnumerable<FindingDto> Delays(ClusterState s, MemberName host) =>
        from vm in s.Config.Vms
        let readsOff = s.Config.Hosts.TryGetValue(host, out var config) && !WatchdogProtection.IsAllOf(config)
        let delay = Evictions.DelayOf(s.Vm(vm.Key), host, host, readsOff)
        where vm.Value.Failover && delay is { Remedy: not "" }
        group vm.Key.Value by delay into vms
        select new FindingDto(
            "storage-delay",
            host.Value,
            IsSerious: false,
            $"{UnprotectedGuests.List([.. vms])} would fail over late: {vms.Key.Reason}",
            vms.Key.Remedy);

    private static IEnumerable<FindingDto> DeviceWarnings(View v) =>
        from check in v.Protections
        from warning in check.Value.Warnings
        select new FindingDto("fence-device", check.Key.Value, IsSerious: false, warning, "change that on the device");
}

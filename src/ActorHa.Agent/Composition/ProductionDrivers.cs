using System.Net;
using ActorHa.Agent.Actors;
using ActorHa.Agent.Os;
using ActorHa.Agent.Vms;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Drivers.Fencing;
using ActorHa.Drivers.Hypervisors;
using ActorHa.Drivers.Hypervisors.Libvirt;
using ActorHa.Drivers.Journal.Etcd;
using ActorHa.Hooks;
using ActorHa.Ports;
using ActorHa.Setup;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Composition;

/// <summary>Creates the production drivers from a member's settings.</summary>
public static class ProductionDrivers
{
    /// <summary>Creates the drivers, which contact nothing yet.</summary>
    public static AgentDrivers Build(MemberSettings settings, ILoggerFactory logs)
    {
        var own = new EtcdEndpoint(settings.Name, settings.Etcd.Endpoint);
        var tls = settings.Etcd.Tls is { } t ? new EtcdTls(t.CaFile, t.CertificateFile, t.KeyFile) : null;
        EtcdEndpoint[] others =
            [.. settings.Peers.Where(p => p.Value.Etcd is not null).Select(p => new EtcdEndpoint(p.Key, p.Value.Etcd!))];
        var figures = new EtcdMetrics(own, tls, others);
        var log = logs.CreateLogger("etcd");
        var membership = MembershipOf(settings, log);
        var members = new EtcdConnections(new EtcdOptions { Members = [own, .. others], Tls = tls }) { Membership = membership };
        var hypervisor = settings.Role == MemberRole.Host
            ? new HostHypervisor(HypervisorsOf(settings, logs.CreateLogger("hypervisors")))
            : null;
        var (secrets, deviceLog) = (new SecretStore(settings), logs.CreateLogger("devices"));
        var devices = new FenceDeviceRegistry(secrets, (name, weakness) => DeviceLog.Weak(deviceLog, name, weakness));
        var isWitness = settings.Role == MemberRole.Witness;
        void Moved(MemberName from, MemberName to, string because) => StoreLog.Moved(log, from, to, because);
        var leader = new EtcdLeaderPlacement(new EtcdLeadership(members), figures, settings.Name, isWitness, Moved)
        {
            RoundTrips = members.RoundTrips,
        };
        var space = new EtcdSpaceReclaimer(members, figures, done => StoreLog.MadeRoom(log, done));
        return new AgentDrivers(
            new EtcdJournalStore(members, settings.Cluster),
            new EtcdSiteRegister(members, settings.Cluster),
            figures,
            new EtcdPeerProbe(members),
            hypervisor,
            devices.Make,
            [("etcd leader", leader.RunAsync), ("etcd space", space.RunAsync)],
            async () =>
            {
                if (hypervisor is not null) await hypervisor.DisposeAsync();
                await devices.DisposeAsync();
                await figures.DisposeAsync();
                await members.DisposeAsync();
            })
        {
            Checkpoints = new EtcdCheckpointStore(members, settings.Cluster),
            Secrets = secrets,
            LibvirtDefinitions = new LibvirtOptions().DefinitionDirectory,
            RoundTrips = members.RoundTrips,
            ProbeFencing = (state, host) => FenceProbe.RunAsync(state, host, secrets, CancellationToken.None),
            CountVoters = new EtcdVoters(members).CountAsync,
            WhyExcluded = () => membership?.WhyExcluded,
            IsMembershipKnown = () => membership?.IsKnown ?? true,
        };
    }

    /// <summary>
    /// Membership is checked only if <c>actorha member</c> manages etcd, and this machine has its own. A manually installed etcd may run
    /// on other machines, or behind other addresses.
    /// </summary>
    private static EtcdMembershipGuard? MembershipOf(MemberSettings settings, ILogger log)
    {
        var files = new SetupFiles(LocalMachine.This);
        if (!files.AreUsedBy(settings) || !File.Exists(files.Peers)) return null;
        bool IsOwn(IPAddress address) => address.Equals(settings.Heartbeat.Listen.Address) || NetworkAddresses.Has(address);
        var etcd = settings.Etcd.Endpoint.Host;
        var hasOwnEtcd = IPAddress.TryParse(etcd, out var at) ? IsOwn(at) : etcd == settings.Name.Value;
        return hasOwnEtcd ? new EtcdMembershipGuard(settings.Name, IsOwn) { Changed = Say } : null;

        void Say(string? whyExcluded)
        {
            if (whyExcluded is null) StoreLog.MemberAgain(log);
            else StoreLog.Excluded(log, whyExcluded);
        }
    }

    private static HypervisorOptions HypervisorsOf(MemberSettings settings, ILogger log) => HypervisorOptions.Of(settings) with
    {
        IsShuttingDown = () => HostShutdown.IsUnderWay(settings.ApiSocket),
        Log = what => VmSupervisorLog.Done(log, what),
    };
}

internal static partial class DeviceLog
{
    [LoggerMessage(310, LogLevel.Warning, "device {Name}: {Weakness}")]
    public static partial void Weak(ILogger log, string name, string weakness);
}

internal static partial class StoreLog
{
    [LoggerMessage(500, LogLevel.Information, "the journal's leader moves from {From} to {To}: {Because}")]
    public static partial void Moved(ILogger log, MemberName from, MemberName to, string because);

    [LoggerMessage(501, LogLevel.Warning, "etcd was full: {Done}")]
    public static partial void MadeRoom(ILogger log, string done);

    [LoggerMessage(502, LogLevel.Error, "{Why}")]
    public static partial void Excluded(ILogger log, string why);

    [LoggerMessage(503, LogLevel.Information, "this machine is a member of etcd again")]
    public static partial void MemberAgain(ILogger log);
}

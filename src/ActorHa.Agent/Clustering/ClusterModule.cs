using ActorHa.Agent.Api;
using ActorHa.Agent.Modules;
using ActorHa.Core;

namespace ActorHa.Agent.Clustering;

/// <summary>The management cluster: the Akka cluster in which members exchange status and forward commands. No failover needs it.</summary>
public sealed class ClusterModule
{
    /// <summary>Registers the module. Other modules may add cluster services until <see cref="ClusterSystemHost.Start"/>.</summary>
    public ClusterModule(AgentContext agent)
    {
        var (who, tls, model) = (agent.Who, agent.Settings.Etcd.Tls, agent.ReadModel);
        var settings = ClusterSystemSettings.Of(agent.Settings, who.Run);
        Host = new ClusterSystemHost(
            settings, agent.Parts.Register, () => model.Now, agent.ClusterServices, agent.Logs.CreateLogger("site"));
        LocalStatus = new LocalStatusProvider(who.Version, () => model.Now, agent.Parts.Figures, tls?.CertificateFile);
        Members = new MemberStatusCollector(who.Name, LocalStatus, () => model.Now, () => Host.Now, tls is not null);
        var parser = new CommandParser(who.Cluster, () => agent.ReadModel.Now?.State);
        Forwarder = new CommandForwarder(agent.Commands, parser.Parse, () => Host.Now, IsHost);
        agent.ClusterServices.AddRange([Members, Forwarder]);
        agent.Alarms.Add(() => Forwarder.Alarms, AlarmTargets.People | AlarmTargets.Log | AlarmTargets.Peers);
        // The status shows these with the members' reports.
        agent.Alarms.Add(Members.Alarms, AlarmTargets.Notifications);

        bool IsHost(MemberName member) => model.Now?.State.Config.Hosts.ContainsKey(member) == true;
    }

    /// <summary>Runs the cluster's actor system, and restarts it whenever it ends.</summary>
    public ClusterSystemHost Host { get; }

    /// <summary>This member's status report.</summary>
    public LocalStatusProvider LocalStatus { get; }

    /// <summary>Collects the status reports of all members.</summary>
    public MemberStatusCollector Members { get; }

    /// <summary>Forwards a command that this member cannot carry out.</summary>
    public CommandForwarder Forwarder { get; }
}

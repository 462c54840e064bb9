using System.Net;
using System.Net.Sockets;
using ActorHa.Agent.Modules;
using ActorHa.Agent.Watching;
using ActorHa.Core;
using ActorHa.Hooks;
using ActorHa.Setup;
using ActorHa.Setup.Joining;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Setup;

/// <summary>
/// On a member that <c>init</c> or <c>join</c> has set up: lets others join, follows the members, and renews its certificate.
/// </summary>
public sealed class SetupModule
{
    private static readonly TimeSpan LookForTokens = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LookForPeers = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LookAtCertificate = TimeSpan.FromHours(6);

    private readonly SetupFiles _files = new(Host.This);
    private readonly TimeProvider _time = TimeProvider.System;
    private readonly AgentContext _agent;
    private readonly ILogger _log;
    private string _membership = "";

    private SetupModule(AgentContext agent) => (_agent, _log) = (agent, agent.Logs.CreateLogger("setup"));

    /// <summary>Registers its jobs.</summary>
    public static void Register(AgentContext agent)
    {
        var module = new SetupModule(agent);
        var files = module._files;
        if (agent.Settings.Etcd.Tls?.CaFile != files.AuthorityCertificate) return;
        if (File.Exists(files.Peers))
            agent.Jobs.Add("peer list", stop => PeriodicLoop.RunAsync(LookForPeers, module._time, () => module.FollowAsync(stop), stop));
        if (!File.Exists(files.AuthorityKey)) return;
        agent.Jobs.Add("certificate renewal", stop => PeriodicLoop.RunAsync(LookAtCertificate, module._time, module.Renew, stop));
        agent.Jobs.Add("join server", stop => PeriodicLoop.RunAsync(LookForTokens, module._time, () => module.ServeAsync(stop), stop));
    }

    private void Renew()
    {
        if (_files.RenewCertificate(_time.GetUtcNow())) SetupLog.Done(_log, "this member's certificate was renewed");
    }

    /// <summary>Listens for as long as a token is valid.</summary>
    private async Task ServeAsync(CancellationToken stop)
    {
        var tokens = new TokenStore(_files, _time);
        if (!tokens.IsOpen) return;
        var address = _agent.Settings.Heartbeat.Listen.Address;
        using var listener = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(address, MemberAddress.JoinPort));
        listener.Listen();
        using var closing = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var serving = new JoinServer(_files, _agent.Settings, _time, what => SetupLog.Done(_log, what)).RunAsync(listener, closing.Token);
        while (!serving.IsCompleted && tokens.IsOpen) await Task.WhenAny(serving, Task.Delay(LookForTokens, stop));
        if (serving.IsCompleted) await serving;
        await closing.CancelAsync();
    }

    /// <summary>A member that was added or replaced shows in the journal when its agent starts; etcd then knows its address.</summary>
    private async Task FollowAsync(CancellationToken stop)
    {
        if (_agent.ReadModel.Now is not { View.Quorate: true, ReadOnly: null, State: { ConfigNumber: > 0 } state }) return;
        var self = _agent.Settings.Name;
        List<MemberName> others = [.. state.Config.Hosts.Keys.Concat(state.Config.Witnesses).Where(member => member != self)];
        var membership = string.Join(' ', others.Select(member => $"{member}={state.Agents.GetValueOrDefault(member)}"));
        if (membership == _membership) return;
        // The restart must not interrupt a fence or a migration.
        if (state.Hosts.Values.Any(host => host.IsClosed) || state.Vms.Values.Any(vm => vm.Operation is { IsMigration: true })) return;
        if (await ListEtcdAsync(stop) is not { } etcd) return;
        List<MemberAddress> known = [.. MemberAddress.AllOf(_agent.Settings).Skip(1)];
        var peers = PeerList.Of(known, others.Select(member => member.Value), etcd);
        // A peer that somebody has added to another file differs after every restart.
        if (!peers.ToHashSet().SetEquals(known) && _files.WritePeers(peers))
        {
            SetupLog.Done(_log, $"the other members are now {string.Join(", ", peers.Select(p => p.Name))}: the agent restarts");
            if (Host.This.Run("systemctl", ["restart", "--no-block", "actorha-agent"]) is { } why) throw new IOException(why);
        }

        _membership = membership;
    }

    private async Task<IReadOnlyList<EtcdMember>?> ListEtcdAsync(CancellationToken stop)
    {
        try
        {
            using var etcd = EtcdAdmin.Of(_agent.Settings);
            return await etcd.ListAsync(stop);
        }
        catch (SetupException)
        {
            // Other alarms report a lost majority.
            return null;
        }
    }
}

internal static partial class SetupLog
{
    [LoggerMessage(950, LogLevel.Information, "{What}")]
    public static partial void Done(ILogger log, string what);
}

using System.Net;
using System.Net.Sockets;
using ActorHa.Agent.Heartbeats;
using ActorHa.Agent.Modules;
using ActorHa.Agent.Watching;
using ActorHa.Core;
using ActorHa.Hooks;
using ActorHa.Setup;
using ActorHa.Setup.Joining;
using ActorHa.Setup.Secrets;
using ActorHa.Setup.Services;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Setup;

/// <summary>
/// On a member that <c>init</c> or <c>join</c> has set up: lets others join, follows the members, and renews and replaces its secrets.
/// </summary>
public sealed class SetupModule
{
    private static readonly TimeSpan LookForTokens = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LookForPeers = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LookAtCertificate = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan LookAtOthers = TimeSpan.FromSeconds(10);

    private readonly SetupFiles _files = new(LocalMachine.This);
    private readonly TimeProvider _time = TimeProvider.System;
    private readonly AgentContext _agent;
    private readonly ILogger _log;
    private string _membership = "";
    private volatile bool _isRevoked;

    private SetupModule(AgentContext agent) => (_agent, _log) = (agent, agent.Logs.CreateLogger("setup"));

    /// <summary>Whether no etcd member answers, and one has shown another CA.</summary>
    public bool IsRevoked => _isRevoked;

    /// <summary>Loads the keys, and registers its jobs.</summary>
    public static SetupModule Register(AgentContext agent, HeartbeatModule heartbeats)
    {
        var module = new SetupModule(agent);
        var files = module._files;
        if (!files.AreUsedBy(agent.Settings)) return module;
        var secrets = new SecretsJob(agent, files, heartbeats.Thread, module._log);
        secrets.Load();
        Every(LookAtCertificate, "certificate renewal", secrets.RenewAsync);
        Every(LookForTokens, "join server", module.ServeAsync);
        if (!File.Exists(files.Peers)) return module;
        Every(LookForPeers, "peer list", module.FollowAsync);
        Every(LookForTokens, "secrets", secrets.FollowAsync);
        if (!agent.Who.IsHost) Every(LookAtOthers, "fence passwords", module.DeleteUnusedPasswordsAsync);
        Every(LookAtOthers, "revocation", module.NoticeRevocationAsync);
        Every(LookAtOthers, "other CA", module.NoticeOtherAuthorityAsync);
        Every(LookForTokens, "member records", module.KeepRecordsAsync);
        var revoked = $"{Api.Exclusion.NewAuthority}: "
            + $"let it join again (actorha member replace {agent.Who.Name} on a host), or run actorha member remove {agent.Who.Name} here";
        var alarm = AlarmKind.Certificate.Raise(revoked, "revocation");
        agent.Alarms.Add(() => module._isRevoked ? [alarm] : [], AlarmTargets.People | AlarmTargets.Log);
        return module;

        void Every(TimeSpan pause, string name, Func<CancellationToken, Task> look) =>
            agent.Jobs.Add(name, stop => PeriodicLoop.RunAsync(pause, module._time, () => look(stop), stop));
    }

    /// <summary>Whether a restart of the agent or of etcd would interrupt a fence or a migration.</summary>
    internal static bool IsBusy(ClusterState s) =>
        s.Hosts.Values.Any(host => host is { IsClosed: true, IsLiving: true })
        || s.Vms.Values.Any(vm => vm.Operation is { IsMigration: true });

    /// <summary>Listens for as long as a token is valid, and always on a host that distributes secrets.</summary>
    private async Task ServeAsync(CancellationToken stop)
    {
        var tokens = new JoinTokenStore(_files, _time);
        bool IsOpen() => (_agent.Who.IsHost && _agent.ReadModel.Now?.State.Trust is not null) || tokens.IsOpen;
        if (!IsOpen()) return;
        var address = _agent.Settings.Heartbeat.Listen.Address;
        using var listener = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(address, MemberAddress.JoinPort));
        listener.Listen();
        using var closing = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var server = new JoinServer(_files, _agent.Settings, _time, what => SetupLog.Done(_log, what))
        {
            State = () => _agent.ReadModel.Confirmed,
        };
        var serving = server.RunAsync(listener, closing.Token);
        while (!serving.IsCompleted && IsOpen()) await serving.EndsWithinAsync(LookForTokens, stop);
        if (serving.IsCompleted) await serving;
        await closing.CancelAsync();
    }

    /// <summary>A member that was added or replaced shows in the journal when its agent starts; etcd then knows its address.</summary>
    private async Task FollowAsync(CancellationToken stop)
    {
        if (_agent.ReadModel.Confirmed is not { } state) return;
        var self = _agent.Settings.Name;
        List<MemberName> others = [.. state.Config.Hosts.Keys.Concat(state.Config.Witnesses).Where(member => member != self)];
        var membership = string.Join(' ', others.Select(member => $"{member}={state.Agents.GetValueOrDefault(member)}"));
        if (membership == _membership || IsBusy(state)) return;
        using var admin = EtcdAdmin.Of(_agent.Settings);
        if (await ListAsync(admin, stop) is not { } etcd) return;
        List<MemberAddress> known = [.. MemberAddress.AllOf(_agent.Settings).Skip(1)];
        var peers = PeerList.Of(known, others.Select(member => member.Value), etcd);
        foreach (var moved in state.Trust?.Key is null ? [] : peers.Except(known))
            if (!await HasCertificateAsync(etcd.First(member => member.Name == moved.Name), stop)) return;
        // A peer that somebody has added to another file differs after every restart.
        if (!peers.ToHashSet().SetEquals(known) && _files.WritePeers(peers))
        {
            SetupLog.Done(_log, $"the other members are now {string.Join(", ", peers.Select(p => p.Name))}: the agent restarts");
            MemberServices.Of(LocalMachine.This).Restart(MemberServices.Agent, waits: false);
        }

        _membership = membership;
    }

    /// <summary>A witness can change etcd's members. Only a host can issue a certificate for a name at an address.</summary>
    private async Task<bool> HasCertificateAsync(EtcdMember member, CancellationToken stop)
    {
        using var etcd = EtcdAdmin.Of(_agent.Settings);
        etcd.ExpectedName = member.Name;
        return member.ClientUrl?.StartsWith("https:", StringComparison.Ordinal) == true && await etcd.IsHealthyAsync(member, stop);
    }

    private async Task DeleteUnusedPasswordsAsync(CancellationToken stop)
    {
        if (_agent.ReadModel.Confirmed is not { } state) return;
        foreach (var path in await BlockingWork.RunAsync(() => WitnessPasswords.DeleteUnused(_files, state.Config, _agent.Who.Name)))
            SetupLog.Done(_log, $"{path} is deleted, because this witness does not fence");
    }

    private async Task NoticeRevocationAsync(CancellationToken stop)
    {
        using var etcd = _agent.ReadModel.Now is { View.Quorate: false } ? EtcdAdmin.Of(_agent.Settings) : null;
        _isRevoked = etcd is not null && await ListAsync(etcd, stop) is null && etcd.HasMetOtherAuthority;
    }

    /// <summary>Two revoked machines can still be a majority of their own, so each host that was never heard is asked directly.</summary>
    private async Task NoticeOtherAuthorityAsync(CancellationToken stop)
    {
        if (_agent.ReadModel.Now is not { } now) return;
        List<MemberName> found = [];
        foreach (var peer in MemberAddress.AllOf(_agent.Settings).Skip(1))
        {
            var name = new MemberName(peer.Name);
            if (now.State.Config.Witnesses.Contains(name) || now.View.Peer(name).EverHeard) continue;
            using var etcd = EtcdAdmin.Of(_agent.Settings);
            if (!await etcd.AnswersAsync(peer, stop) && etcd.HasMetOtherAuthority) found.Add(name);
        }

        if (found.Count > 0) _agent.Commands.Tell(new OtherAuthoritySeen([.. found]));
    }

    private Task KeepRecordsAsync(CancellationToken stop)
    {
        if (_agent.ReadModel.Now is not { View: var view }) return Task.CompletedTask;
        var records = new MemberRecords(_agent.Settings.StateDir);
        if (!view.OtherAuthority.SequenceEqual(records.OtherAuthority)) records.KeepOtherAuthority(view.OtherAuthority);
        var now = _time.GetUtcNow();
        var isNoted = (now - records.LastMajority)?.Duration() < LookAtOthers;
        if (view is { IsHost: true, Quorate: true } && !isNoted) records.NoteMajority(now);
        return Task.CompletedTask;
    }

    private static async Task<IReadOnlyList<EtcdMember>?> ListAsync(EtcdAdmin etcd, CancellationToken stop)
    {
        try
        {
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

    [LoggerMessage(951, LogLevel.Warning, "the change of the secrets waits: {Why}")]
    public static partial void Waits(ILogger log, string why);

    [LoggerMessage(952, LogLevel.Warning, "the defaults of this version are not in force yet: {Why}")]
    public static partial void DefaultsWait(ILogger log, string why);
}

using System.Security.Cryptography.X509Certificates;
using ActorHa.Agent.Heartbeats;
using ActorHa.Agent.Modules;
using ActorHa.Core;
using ActorHa.Hooks;
using ActorHa.Setup;
using ActorHa.Setup.Secrets;
using ActorHa.Setup.Services;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Setup;

/// <summary>
/// Does this member's part of a rotation or of a password's change. The journal says what that is, so the work continues by itself after
/// any interruption.
/// </summary>
internal sealed class SecretsJob(AgentContext agent, SetupFiles files, HeartbeatThread heartbeats, ILogger log)
{
    private readonly SecretRotationFiles _rotation = new(files, agent.Settings);
    private readonly MemberName _self = agent.Who.Name;
    private (string Key, RotationStep Step)? _done;
    private string? _obstacle;

    /// <summary>Loads the keys for the journal and the heartbeats from their files.</summary>
    public void Load()
    {
        agent.Keys.Load(files, agent.Settings);
        heartbeats.UseKeys(Convert.FromHexString(_rotation.HeartbeatKey), Convert.FromHexString(_rotation.OtherHeartbeatKey));
    }

    /// <summary>Does what is due. What cannot be done now is tried again at the next call.</summary>
    public async Task FollowAsync(CancellationToken stop)
    {
        if (agent.ReadModel.Confirmed is not { Trust: { } trust } state) return;
        try
        {
            foreach (var change in trust.Changes.Where(change => change.Waiting.Contains(_self))) await FetchAsync(change, stop);
            if (trust is { Requested: > 0, Rotation: null } && agent.Who.IsHost && TrustState.Members(state).Contains(_self))
            {
                var made = await BlockingWork.RunAsync(() => _rotation.Make(trust.Requested, DateTimeOffset.UtcNow));
                await agent.Commands.IssueAsync(new BeginRotation(made.Key()));
            }
            else if (trust.Rotation is { Waiting: [var next, ..] } rotation && next == _self && !SetupModule.IsBusy(state))
            {
                await StepAsync(rotation, stop);
            }
        }
        catch (Exception e) when (e is SetupException or TimeoutException)
        {
            if (e.Message != _obstacle) SetupLog.Waits(log, e.Message);
            _obstacle = e.Message;
        }
    }

    /// <summary>Renews this member's certificate if that is due. A witness without the CA's key asks the hosts.</summary>
    public async Task RenewAsync(CancellationToken stop)
    {
        var now = DateTimeOffset.UtcNow;
        using var own = X509Certificate2.CreateFromPem(files.Own.Certificate);
        if (!Certificates.IsDue(own, now) || agent.ReadModel.Now?.State.Trust?.Rotation is not null) return;
        var isRenewed = File.Exists(files.AuthorityKey) ? files.RenewCertificate(now) : files.IsHostsOnly && await AskHostsAsync(stop);
        if (isRenewed) SetupLog.Done(log, "this member's certificate was renewed");
    }

    /// <summary>
    /// Asks every peer for a renewal: with an expired certificate, this member cannot read from the journal which are hosts.
    /// </summary>
    private async Task<bool> AskHostsAsync(CancellationToken stop)
    {
        foreach (var peer in agent.Settings.Peers.Keys)
        {
            try
            {
                if (await From(peer).RenewedAsync(stop) is not { } renewed) continue;
                files.WriteCertificate("member.crt", renewed);
                return true;
            }
            catch (SetupException e)
            {
                SetupLog.Waits(log, e.Message);
            }
        }

        return false;
    }

    private async Task FetchAsync(SecretChange change, CancellationToken stop)
    {
        if (change.Host != _self && agent.Settings.SecretFiles.TryGetValue(change.Name, out var file)
            && await From(change.Host).PasswordAsync(change.Name, stop) is { } password)
            await BlockingWork.RunAsync(() => SetupFiles.WritePrivate(file, password + "\n"));
        await agent.Commands.IssueAsync(new ConfirmSecret(change.Index));
    }

    private async Task StepAsync(Rotation rotation, CancellationToken stop)
    {
        if (!_rotation.Has(rotation.Key)) _rotation.Keep(await From(rotation.Host).NextAsync(rotation.Key, stop));
        // All voters must be healthy before the step, so that a restart costs no majority, and again before the next member's turn.
        await RequireVotersAsync(rotation, stop);
        if (_done == (rotation.Key, rotation.Step))
        {
            await agent.Commands.IssueAsync(new FinishRotationStep(rotation.Key, rotation.Step));
            return;
        }

        await BlockingWork.RunAsync(() =>
        {
            _rotation.Do(rotation.Step);
            Load();
            // etcd reads its certificate for each connection, but its CAs only at its start. The restart also closes open connections.
            if (rotation.Step != RotationStep.Use) MemberServices.Of(LocalMachine.This).Restart(MemberServices.Etcd, waits: true);
        });
        _done = (rotation.Key, rotation.Step);
    }

    private async Task RequireVotersAsync(Rotation rotation, CancellationToken stop)
    {
        using var etcd = EtcdAdmin.Of(agent.Settings);
        foreach (var voter in (await etcd.ListAsync(stop)).Where(member => !member.IsLearner))
        {
            if (!rotation.Members.Contains(new(voter.Name)))
                throw new SetupException($"{voter.Name} gets no new secrets, but has a vote: remove or replace it with actorha member");
            if (!await etcd.IsHealthyAsync(voter, stop)) throw new SetupException($"the etcd of {voter.Name} does not answer");
        }
    }

    private SecretClient From(MemberName host) => new(files, agent.Settings, host);
}

using ActorHa.Agent.Composition;
using ActorHa.Agent.Modules;
using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Notifications;

/// <summary>Sends notifications of alarms and failovers.</summary>
public sealed class NotificationModule : IDisposable
{
    /// <summary>A server that restarts is no alarm.</summary>
    private static readonly TimeSpan Long = TimeSpan.FromMinutes(2);

    /// <summary>Shorter than the patience of whoever types the command.</summary>
    private static readonly TimeSpan TestPatience = TimeSpan.FromSeconds(8);

    private readonly MemberIdentity _who;
    private readonly ClusterReadModel _readModel;
    private readonly NotificationSender _sender;
    private readonly Outbox _outbox;

    /// <summary>Registers the module.</summary>
    public NotificationModule(AgentContext agent)
    {
        (_who, _readModel) = (agent.Who, agent.ReadModel);
        _sender = new NotificationSender(agent.Settings.PasswordOf);
        _outbox = new Outbox(agent.Settings.StateDir, _sender.SendAsync, TimeProvider.System, agent.Logs.CreateLogger("notices"));
        IEnumerable<AlarmDto> Current() => _readModel.Now is null ? [] : agent.Alarms.For(AlarmTargets.Notifications);
        var coordinator = new NotificationCoordinator(_who.Name, _who.Cluster, _readModel, Current, _outbox, TimeProvider.System);
        agent.ClusterServices.Add(coordinator);
        agent.Jobs.Add("notifications", coordinator.RunAsync);
        agent.Alarms.Add(() => Alarms);
    }

    /// <summary>That nobody can be notified is itself an alarm.</summary>
    private IEnumerable<AlarmDto> Alarms => _outbox.Refusing.Where(r => r.For > Long).Select(r => AlarmKind.NobodyIsTold.Raise(
        $"notifications to {r.Target} have been failing for {r.For.TotalMinutes:0} min ({_outbox.Waiting} queued): {r.Why}"));

    /// <summary>Sends a notice by every way at once, beside what waits.</summary>
    public async Task<CommandResult> TestAsync(NotifyTestCommand command)
    {
        var ways = _readModel.Now?.State.Config.Notify;
        if (ways is null) return new CommandResult(false, "the journal has not been read yet");
        if (ways.IsEmpty) return new CommandResult(false, "no notification channel is configured: cluster.notify is empty");
        var now = DateTimeOffset.UtcNow;
        var text = $"{command.Operator} is testing notifications from {_who.Name}";
        var notice = new Notice($"test@{now.ToUnixTimeSeconds()}", _who.Cluster, _who.Name.Value, NotificationKind.Test, "test", text, now);
        var said = await Task.WhenAll(ways.Select(way => TryAsync(way.Key, way.Value, notice)));
        return new CommandResult(said.All(s => s.Taken), string.Join("; ", said.Select(s => s.Says)));
    }

    /// <inheritdoc/>
    public void Dispose() => _sender.Dispose();

    private async Task<(bool Taken, string Says)> TryAsync(string target, NotifyConfig way, Notice notice)
    {
        using var limit = new CancellationTokenSource(TestPatience);
        try
        {
            await _sender.SendAsync(target, way, notice, limit.Token);
            return (true, $"{target} accepted it");
        }
        catch (Exception refusal) // whatever it was, it stands between us and people
        {
            var why = limit.IsCancellationRequested ? $"no answer within {TestPatience.TotalSeconds:0} s" : refusal.Message;
            return (false, $"{target} failed: {why}");
        }
    }
}

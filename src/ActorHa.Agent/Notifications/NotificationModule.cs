using ActorHa.Agent.Composition;
using ActorHa.Agent.Modules;
using ActorHa.Agent.Notifications.Channels;
using ActorHa.Agent.Quorum;
using ActorHa.Agent.Watching;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Notifications;

/// <summary>Sends notifications of alarms and failovers.</summary>
public sealed class NotificationModule : IDisposable
{
    /// <summary>How long a channel must fail before it raises an alarm. A server's restart takes less.</summary>
    private static readonly TimeSpan AlarmAfter = TimeSpan.FromMinutes(2);

    /// <summary>Shorter than the timeout of <c>actorha</c>.</summary>
    private static readonly TimeSpan TestTimeout = TimeSpan.FromSeconds(8);

    private const int MaxProcedureText = 1000;

    private readonly MemberIdentity _who;
    private readonly ClusterReadModel _readModel;
    private readonly NotificationSender _sender;
    private readonly NotificationOutbox _outbox;
    private readonly NotificationReporter _reporter;
    private readonly NotificationCoordinator _coordinator;
    private readonly SentNotificationsFile _notified;
    private readonly CancellationTokenSource _stopping = new();

    /// <summary>Registers the module.</summary>
    public NotificationModule(AgentContext agent, MonitorModule monitors)
    {
        (_who, _readModel) = (agent.Who, agent.ReadModel);
        Site = new(agent.Settings.StateDir, _readModel);
        var localMail = new LocalMailChannel(_who, _readModel, Site);
        _sender = new(agent.Parts.Secrets ?? new SecretStore(agent.Settings), TimeProvider.System) { LocalMail = localMail };
        _outbox =
            new NotificationOutbox(agent.Settings.StateDir, _sender.SendAsync, TimeProvider.System, agent.Logs.CreateLogger("notices"));
        IEnumerable<AlarmDto> Current() => _readModel.Now is null ? [] : agent.Alarms.For(AlarmTargets.Notifications);
        _reporter = new(_who.Name, _readModel, Site, Current, TimeProvider.System) { IsRelayed = monitors.PeerAlarms.IsRelayed };
        _coordinator = new NotificationCoordinator(_who.Name, _who.Cluster, _readModel, Site, _reporter, _outbox, TimeProvider.System);
        _notified = new SentNotificationsFile(agent.Settings.StateDir, TimeProvider.System);
        _coordinator.Restore(_notified.Read());
        agent.ClusterServices.AddRange([_coordinator, localMail.Service]);
        agent.Jobs.Add("notifications", stop => _coordinator.RunAsync(_notified.Save, stop));
        agent.Alarms.Add(() => Failing.Concat(Rejected));
    }

    /// <summary>What this member knows of the site before it has read the journal.</summary>
    public LastKnownSite Site { get; }

    private IEnumerable<AlarmDto> Failing => _outbox.Refusing.Where(r => r.For > AlarmAfter).Select(r => AlarmKind.NobodyIsTold.Raise(
        $"notifications to {r.Target} have been failing for {r.For.TotalMinutes:0} min ({_outbox.Waiting} queued): {r.Why}", r.Target));

    private IEnumerable<AlarmDto> Rejected =>
        from rejected in _sender.Rejected(_readModel.Now?.State.Config.Notify ?? ClusterConfig.None.Notify)
        select AlarmKind.NobodyIsTold.Raise(
            $"notifications to {rejected.Target} do not reach everybody: {RefusedRecipient.Describe([rejected.Recipient])}",
            $"{rejected.Target} ({rejected.Recipient.Address})");

    /// <summary>Lets notifications begin with the same sentences as the status, and holds back the alarms that those explain.</summary>
    public void BeginWith(Func<SituationDto?> situation) => _reporter.Situation = situation;

    /// <summary>Sends a notification to every channel at once, bypassing the outbox.</summary>
    public async Task<CommandResult> TestAsync(NotifyTestCommand command)
    {
        var channels = Site.Channels;
        if (channels is null) return new CommandResult(false, "the journal has not been read yet");
        if (channels.Count == 0) return new CommandResult(false, "no notification channel is configured: cluster.notify is empty");
        var text = $"{command.Operator} is testing notifications from {_who.Name}";
        var notice = NoticeOfNow(NotificationKind.Test, NotificationNames.Test, text);
        var said = await Task.WhenAll(channels.Select(channel => TryAsync(channel.Key, channel.Value, notice)));
        return new CommandResult(said.All(s => s.Taken), string.Join("; ", said.Select(s => s.Says)));
    }

    /// <summary>Queues a procedure's notification in this member's own outbox, which outlasts a restart of the agent.</summary>
    public CommandResult Announce(ProcedureNoticeCommand command)
    {
        if (_readModel.First is null) return Api.CommandPreview.JournalNotRead;
        var kind = command.HasFailed ? NotificationKind.Alarm : NotificationKind.Info;
        var notice = NoticeOfNow(kind, NotificationNames.Procedure, PlainText.Short(command.Text, MaxProcedureText));
        _outbox.Put([notice], _readModel.Now!.State.Config.Notify.Keys);
        return new(true, "the notification is queued");
    }

    /// <summary>Ends the tests under way, and with them their commands. The next agent learns what was notified.</summary>
    public void Dispose()
    {
        _stopping.Cancel();
        _notified.Save(_coordinator.Told);
    }

    private Notice NoticeOfNow(NotificationKind kind, string name, string text)
    {
        var now = DateTimeOffset.UtcNow;
        return new($"{name}/{_who.Name}@{now.ToUnixTimeMilliseconds()}", _who.Cluster, _who.Name.Value, kind, name, text, now);
    }

    private async Task<(bool Taken, string Says)> TryAsync(string target, NotifyConfig channel, Notice notice)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
        limit.CancelAfter(TestTimeout);
        try
        {
            var refused = await _sender.SendAsync(target, channel, notice, limit.Token);
            if (refused.Count == 0) return (true, $"{target} accepted it");
            var others = refused.Count < channel.List("to").Count() ? "accepted it for the other recipients, but" : "failed:";
            return (false, $"{target} {others} {RefusedRecipient.Describe(refused)}");
        }
        catch (OperationCanceledException)
        {
            return (false, $"{target} failed: no answer within {TestTimeout.TotalSeconds:0} s");
        }
        catch (Exception failure) // one channel's failure must not hide the results of the others
        {
            return (false, $"{target} failed: {failure.Message}");
        }
    }
}

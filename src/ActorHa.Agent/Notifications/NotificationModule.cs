using ActorHa.Agent.Composition;
using ActorHa.Agent.Quorum;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports.Api;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Notifications;

/// <summary>All that tells people, put together for one agent.</summary>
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

    /// <summary>Nothing is sent before <see cref="Office"/> runs.</summary>
    public NotificationModule(MemberSettings settings, MemberIdentity who, ClusterReadModel readModel, Func<IEnumerable<AlarmDto>> alarms, ILogger log)
    {
        (_who, _readModel) = (who, readModel);
        _sender = new NotificationSender(settings.PasswordOf);
        _outbox = new Outbox(settings.StateDir, _sender.SendAsync, TimeProvider.System, log);
        Office = new NotificationCoordinator(who.Name, who.Cluster, readModel, alarms, _outbox, TimeProvider.System);
    }

    /// <summary>Who reports and tells.</summary>
    public NotificationCoordinator Office { get; }

    /// <summary>That nobody can be told is itself an alarm.</summary>
    public IEnumerable<AlarmDto> Alarms => _outbox.Refusing.Where(r => r.For > Long).Select(r => new AlarmDto(
        "nobody-is-told", $"{r.Target} takes no notices for {r.For.TotalMinutes:0} min, {_outbox.Waiting} wait: {r.Why}"));

    /// <summary>Sends a notice by every way at once, beside what waits.</summary>
    public async Task<CommandResult> TestAsync(NotifyTestCommand command)
    {
        var ways = _readModel.Now?.State.Config.Notify;
        if (ways is null) return new CommandResult(false, "the journal is not read yet");
        if (ways.IsEmpty) return new CommandResult(false, "nobody is to be told: cluster.notify is empty");
        var now = DateTimeOffset.UtcNow;
        var text = $"{command.Operator} tries whether notices of {_who.Name} arrive";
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
            return (true, $"{target} took it");
        }
        catch (Exception refusal) // whatever it was, it stands between us and people
        {
            var why = limit.IsCancellationRequested ? $"no answer within {TestPatience.TotalSeconds:0} s" : refusal.Message;
            return (false, $"{target} did not: {why}");
        }
    }
}

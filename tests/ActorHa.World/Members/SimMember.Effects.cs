using ActorHa.Core;

namespace ActorHa.World;

// Executes the effects of the decision engine, as the quorum actor does.
public sealed partial class SimMember
{
    private void Perform(QuorumEffect effect)
    {
        if (Gate is { } gate && !gate(effect)) { _world.Say(Name.Value, "its agent dies"); CrashAgent(TimeSpan.FromMilliseconds(500)); return; }
        Action? execute = effect switch
        {
            ReadTail r => () => Journal.Read(this, r),
            ReadCheckpoint r => () => Journal.Read(this, r),
            StoreCheckpoint c => () => Journal.Store(this, c),
            KeepSeenHead k => () => Seen = k.Head,
            SendAppend a => () => Append(a),
            SendQuorumProbe p => () => Journal.Pulse(this, _probe = p),
            StateChanged c => () => Learn(c),
            OrdersChanged { Orders: { KillAll: true } orders } => () => Supervisors.KillAll(orders.Spared),
            OrdersChanged o => () => Obey(o.Orders),
            StartAgentAnew a => () => StartAnew(a.Why),
            SnapshotJudged j => () => Copy.Judged(j),
            HoldWatchdog h => () => Watchdog.Obey(h.Order),
            RefusalsChanged r => () => _world.Refused(Name, r.Refusals),
            AnswerCommand a => () => Answer(a),
            EntryLearned => null,
        };
        execute?.Invoke();
    }

    private void Append(SendAppend append)
    {
        foreach (var host in append.Stamps) Fencers.Stamp(host);
        var command = _world.OnStep is null ? "" : JournalCodec.Decode(append.Bytes.Span).Command;
        _world.Step(this, StepKind.Append, command, () => Journal.Append(this, append));
    }

    private void Learn(StateChanged changed)
    {
        // The highest, on its own disk.
        if (!(changed.Head.Position < Seen?.Position)) Seen = changed.Head;
        Copy.Keep(changed.Head, changed.State);
        Heart.Know(changed.State);
        Links.Know(changed.State);
        Fencers.Know(changed.State);
        Supervisors.Know(changed.State);
        Health.Wake();
    }

    private void Obey(Orders orders)
    {
        _world.Audit.Power.Ordered(this, orders);
        Supervisors.Obey(orders);
        Fencers.Obey(orders);
    }

    private void StartAnew(string why)
    {
        _world.Say(Name.Value, why);
        CrashAgent(TimeSpan.FromMilliseconds(300));
    }

    private void Answer(AnswerCommand answer)
    {
        if (_asked.Remove(answer.Ticket, out var then)) then(answer);
    }
}

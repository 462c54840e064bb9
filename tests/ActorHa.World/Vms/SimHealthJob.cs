using ActorHa.Core;

namespace ActorHa.World;

/// <summary>Executes the effects of one member's <see cref="HealthMonitor"/>.</summary>
internal sealed class SimHealthJob(WorldModel world, SimMember member) : ILetterBox
{
    private static readonly TimeSpan AnswerTakes = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan ResetEvery = TimeSpan.FromSeconds(2);

    private readonly Dictionary<VmName, (int Pid, GuestSign Sign, Instant At)> _reported = [];
    private HealthMonitor _monitor = new();
    private Instant? _stepAt;

    private SimMachine Machine => member.Machine;

    /// <summary>The agent begins.</summary>
    public void Begin()
    {
        (_monitor, _stepAt) = (new(), null);
        _reported.Clear();
    }

    /// <summary>There is news.</summary>
    public void Wake(bool force = false)
    {
        if (force || IsNeeded()) StepAt(Machine.Now + HealthMonitor.ShortestStep);
    }

    public void Take(object message)
    {
        if (message is (long id, ProbeAnswer answer))
        {
            _monitor.Hear(id, answer);
            Wake(force: true);
        }
        else if (message is Instant due && due == _stepAt) Step();
    }

    private bool IsNeeded() =>
        member.IsHost || member.Mind?.State.Config.Vms.Values.Any(vm => vm.Health is not null) == true;

    private void StepAt(Instant at)
    {
        if (_stepAt <= at) return;
        _stepAt = at;
        member.PostLater(((at - Machine.Now) / Machine.ClockRate) + TimeSpan.FromTicks(1), this, at);
    }

    private void Step()
    {
        _stepAt = null;
        if (member.Mind is not { HasRead: true } mind)
        {
            StepAt(Machine.Now + TimeSpan.FromSeconds(1));
            return;
        }
        Machine.Processes.ForEach(Report);
        foreach (var effect in _monitor.Step(mind.State, mind.View, Machine.Now))
        {
            Action execute = effect switch
            {
                SayGuests say => () => member.Tell(say.Said),
                ResumeGuest resume => () => Resume(resume.Vm),
                RunProbe run => () => Run(run),
            };
            execute();
        }
        var soonest = Machine.Now + HealthMonitor.ShortestStep;
        if (_monitor.NextStep is { } next) StepAt(next > soonest ? next : soonest);
    }

    /// <summary>What the hypervisor would have said of a process since the last step.</summary>
    private void Report(SimProcess process)
    {
        var (sign, detail) = process.Guest switch
        {
            { IsExecuting: false } or { Sickness: Sickness.Paused } => (GuestSign.Paused, "it was paused"),
            { Sickness: Sickness.Panic } => (GuestSign.Crashed, "the guest panicked"),
            { Sickness: Sickness.IoError } => (GuestSign.IoError, "I/O error on a disk"),
            { Sickness: Sickness.ResetLoop } => (GuestSign.ResetByGuest, "the guest has rebooted"),
            _ => (GuestSign.Running, "the guest has resumed"),
        };
        var last = _reported.TryGetValue(process.Vm, out var known) && known.Pid == process.Pid ? known : default;
        if (last.Sign == sign && (sign != GuestSign.ResetByGuest || Machine.Now - last.At < ResetEvery)) return;
        _reported[process.Vm] = (process.Pid, sign, Machine.Now);
        _monitor.Hear(process.Vm, process.Pid, sign, detail, Machine.Now);
    }

    private void Resume(VmName vm)
    {
        if (Machine.Processes.Find(p => p.Vm == vm) is not { Guest.Sickness: Sickness.IoError } process) return;
        world.Audit.Health.ResumedAfterIoError(member, process);
        world.Guests.Set(member, process, Sickness.None);
        Report(process);
        if (world.Guests.WritesFail(member, vm)) world.Guests.Set(member, process, Sickness.IoError);
        else world.Say(member.Name.Value, $"{vm} is resumed");
    }

    private void Run(RunProbe run)
    {
        var answer = run.Probe is { } probe ? world.Guests.Probe(member, run.Vm, probe.Kind) : ReadDisks(run.Vm);
        var takes = answer.Outcome == ProbeOutcome.Unreachable ? run.Probe!.Timeout : AnswerTakes;
        if (run.Probe is null && Machine.StorageStalls) takes = HealthMonitor.DiskTimeout;
        member.PostLater(takes, this, (run.Id, answer));
    }

    private ProbeAnswer ReadDisks(VmName vm)
    {
        if (Machine.StorageStalls) return new(ProbeOutcome.Fails, "its storage does not answer");
        if (world.Guests.DiskErrors.Contains(member.Name)) return new(ProbeOutcome.Fails, "input/output error");
        return Machine.Lacks(vm) ? new(ProbeOutcome.Unknown, "no such file") : ProbeAnswer.Ok;
    }
}

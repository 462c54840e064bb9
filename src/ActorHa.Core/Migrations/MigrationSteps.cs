using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>What a hypervisor's driver is asked to do for a live migration, in the order of one that succeeds.</summary>
public enum MigrationStep
{
    /// <summary>Source: find out whether the VM can be migrated. Touches nothing; the answer's data is the offer.</summary>
    Check,

    /// <summary>Target: prepare for the guest. The answer's data is the endpoint.</summary>
    Receive,

    /// <summary>Source: copy the guest. Done means that the source's process can never run it again.</summary>
    Send,

    /// <summary>Source, after <see cref="MigrationOutcome.AtSwitchover"/>: let the copy complete.</summary>
    Finish,

    /// <summary>Target: wait until a process has the whole guest. Touches nothing; the answer names the process.</summary>
    Await,

    /// <summary>Target: let the guest run. If that fails, its process is killed.</summary>
    Resume,

    /// <summary>Source: abort the copy, and let the guest run again if the migration has paused it.</summary>
    Cancel,

    /// <summary>Both: close connections, which aborts a copy that is not being finished. Never resumes a guest that was sent.</summary>
    Close,

    /// <summary>
    /// Target, instead of a migration: find out whether the VM could be booted here. Touches nothing; it fails with what is missing.
    /// </summary>
    CheckStart,
}

/// <summary>What became of a step.</summary>
public enum MigrationOutcome
{
    /// <summary>It succeeded.</summary>
    Done,

    /// <summary>It failed; another try might succeed.</summary>
    Failed,

    /// <summary>
    /// The VM cannot be migrated live to this target, for a reason that lasts and that a reboot would avoid. A daemon that does not answer,
    /// a task that is running, and a target that cannot start the VM at all are <see cref="Failed"/>.
    /// </summary>
    Impossible,

    /// <summary>
    /// For <see cref="MigrationStep.Send"/>: the guest is paused, and the copy waits for <see cref="MigrationStep.Finish"/>.
    /// </summary>
    AtSwitchover,
}

/// <summary>One step of a live migration on this host.</summary>
/// <param name="Id">See <see cref="VmMigration.Id"/>.</param>
/// <param name="Step">What to do; null = nothing at the moment.</param>
/// <param name="Peer">The other host.</param>
public sealed record MigrationOrder(long Id, MigrationStep? Step, MemberName Peer)
{
    /// <summary>The VM's hypervisor.</summary>
    public string Driver { get; init; } = "";

    /// <summary>The VM's definition.</summary>
    public string Definition { get; init; } = "";

    /// <summary>The epoch of the source's process, which the target's carries too.</summary>
    public Epoch Epoch { get; init; }

    /// <summary>See <see cref="VmMigration.Offer"/>.</summary>
    public string Offer { get; init; } = "";

    /// <summary>See <see cref="VmMigration.Endpoint"/>.</summary>
    public string Endpoint { get; init; } = "";

    /// <summary>How long <see cref="MigrationStep.Await"/> waits.</summary>
    public TimeSpan Timeout { get; init; }

    /// <summary>
    /// Until then both hosts are known to have quorum, and the copy may complete; null = the hypervisor commits by itself.
    /// </summary>
    public Instant? FinishBy { get; init; }
}

/// <summary>A driver's answer to a step.</summary>
/// <param name="Outcome">What became of it.</param>
/// <param name="Text">Its data if it is done, or else the reason.</param>
public sealed record MigrationAnswer(MigrationOutcome Outcome, string Text = "")
{
    /// <summary>Success without data.</summary>
    public static readonly MigrationAnswer Done = new(MigrationOutcome.Done);

    /// <summary>For <see cref="MigrationStep.Await"/>: the process.</summary>
    public int Pid { get; init; }

    /// <summary>The epoch that this process carries.</summary>
    public Epoch? Epoch { get; init; }

    /// <summary>For <see cref="MigrationStep.Finish"/>: the source's process was ended, and the target may be running the guest.</summary>
    public bool HasLeft { get; init; }

    /// <summary>Whether the step has failed.</summary>
    public bool HasFailed => Outcome is MigrationOutcome.Failed or MigrationOutcome.Impossible;
}

/// <summary>The steps of one migration that this agent process has begun, with their answers; null for one that has none yet.</summary>
public sealed record MigrationReport(long Id, ImmutableDictionary<MigrationStep, MigrationAnswer?> Steps)
{
    /// <summary>No migration.</summary>
    public static readonly MigrationReport None = new(0, ImmutableDictionary<MigrationStep, MigrationAnswer?>.Empty);

    /// <summary>The most that the source has copied so far, in percent. A busy guest makes the present figure fall again.</summary>
    public int MostCopied { get; init; }

    /// <summary>When <see cref="MostCopied"/> last grew; null = it has not yet.</summary>
    public Instant? ProgressAt { get; init; }

    /// <summary>Whether a step is under way.</summary>
    public bool IsWorking => Steps.ContainsValue(null);

    /// <summary>The answer to a step; null if there is none.</summary>
    public MigrationAnswer? this[MigrationStep step] => Steps.GetValueOrDefault(step);

    /// <summary>Whether a step has succeeded.</summary>
    public bool IsDone(MigrationStep step) => this[step]?.Outcome == MigrationOutcome.Done;

    /// <summary>This report if it is about that migration, or else an empty one.</summary>
    public MigrationReport Of(long id) => Id == id ? this : None;
}

/// <summary>Executes each step of a migration once, and lets the copy complete only while both hosts have quorum.</summary>
internal sealed class MigrationSteps
{
    /// <summary>
    /// A guest that is paused for the switch-over waits no longer for a quorum, and a copy goes on no longer without one.
    /// </summary>
    private static readonly TimeSpan QuorumGrace = TimeSpan.FromSeconds(2);

    private MigrationOrder? _order;
    private bool _isClosed;
    private int _unanswered;

    /// <summary>What has become of the steps so far.</summary>
    public MigrationReport Report { get; private set; } = MigrationReport.None;

    /// <summary>Whether a step is under way, also one of a migration that is over: it may still create a process.</summary>
    public bool IsWorking => _unanswered > 0;

    /// <summary>Processes a driver's answer.</summary>
    public void Answer(VmMigrated answer)
    {
        _unanswered--;
        if (answer.Id == Report.Id && Report.Steps.ContainsKey(answer.Step))
            Report = Report with { Steps = Report.Steps.SetItem(answer.Step, answer.Answer) };
    }

    /// <summary>Notes how much the source has copied.</summary>
    public void Copied(int? percent, Instant now)
    {
        if (percent > Report.MostCopied) Report = Report with { MostCopied = percent.Value, ProgressAt = now };
    }

    /// <summary>Adds what is to be done for the current order.</summary>
    public void Work(MigrationOrder? order, Instant now, List<VmEffect> todo)
    {
        if (order?.Id != _order?.Id)
        {
            Close(todo);
            (Report, _isClosed) = (MigrationReport.None with { Id = order?.Id ?? 0 }, false);
        }
        _order = order;
        if (order?.Step is not { } step) return;
        Begin(step, todo);
        if (step != MigrationStep.Send || order.FinishBy is not { } until || Report.Steps.ContainsKey(MigrationStep.Finish)) return;
        var isAtSwitchover = Report[MigrationStep.Send]?.Outcome == MigrationOutcome.AtSwitchover;
        if (isAtSwitchover && now < until && !_isClosed) Begin(MigrationStep.Finish, todo);
        else if (now > until + QuorumGrace && !Report.IsDone(MigrationStep.Send))
        {
            Close(todo);
            var lost = new MigrationAnswer(MigrationOutcome.Failed, "one of the two hosts has lost its quorum");
            Report = Report with { Steps = Report.Steps.SetItem(MigrationStep.Finish, lost) };
        }
    }

    private void Begin(MigrationStep step, List<VmEffect> todo)
    {
        if (Report.Steps.ContainsKey(step)) return;
        Report = Report with { Steps = Report.Steps.Add(step, null) };
        _unanswered++;
        todo.Add(new MigrateVm(_order! with { Step = step }));
    }

    private void Close(List<VmEffect> todo)
    {
        if (_order is null || _isClosed) return;
        (_isClosed, _unanswered) = (true, _unanswered + 1);
        todo.Add(new MigrateVm(_order with { Step = MigrationStep.Close }));
    }
}

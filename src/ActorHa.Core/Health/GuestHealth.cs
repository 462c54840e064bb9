using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>What the journal knows of a monitored guest.</summary>
public sealed record GuestHealth
{
    /// <summary>Nothing was recorded yet.</summary>
    public static readonly GuestHealth New = new();

    /// <summary>All probes of its running process have answered, and none has failed since.</summary>
    public bool Answers { get; init; }

    /// <summary>How long its probes took to answer after its process was confirmed; null = not known.</summary>
    public TimeSpan? AnsweredAfter { get; init; }

    /// <summary>Digest of the probes that last answered. Probes that never have may be misconfigured, and restart nothing.</summary>
    public string Verified { get; init; } = "";

    /// <summary>The failure of its running process; null = none.</summary>
    public GuestFailure? Failure { get; init; }

    /// <summary>Why its owner has to stop it, so that it is started again; null = it does not have to.</summary>
    public GuestRestart? Restart { get; init; }

    /// <summary>Restarts since it was last stable.</summary>
    public int Restarts { get; init; }

    /// <summary>One of those restarts was on another host.</summary>
    public bool WasMoved { get; init; }

    /// <summary>The entry that last recorded an answer, a failure, or its end.</summary>
    public long Since { get; init; }

    /// <summary>What holds when the VM has a new process. A restart counts only now, and not if lost storage was its cause.</summary>
    public GuestHealth ForNewProcess()
    {
        var counted = Restart is { Cause: not FailureCause.Storage } ? Restart : null;
        return new()
        {
            Verified = Verified,
            Restarts = counted is null ? Restarts : Restarts + 1,
            WasMoved = WasMoved || counted?.IsMove == true,
        };
    }
}

/// <summary>A failure that a guest's host has noticed.</summary>
/// <param name="Cause">Its kind.</param>
/// <param name="Reason">Text for the operator.</param>
/// <param name="Index">The entry that recorded it.</param>
public sealed record GuestFailure(FailureCause Cause, string Reason, long Index)
{
    /// <summary>Text for the operator.</summary>
    public string Describe(VmName vm, MemberName host) => Cause switch
    {
        FailureCause.Probe => $"{vm} does not answer on {host} ({Reason})",
        FailureCause.Crash => $"{vm} has crashed on {host} ({Reason})",
        _ => $"{vm} cannot use its disks on {host} ({Reason})",
    };

    /// <summary>What other members have found since.</summary>
    public ImmutableSortedDictionary<MemberName, SecondCheck> Checks { get; init; } =
        ImmutableSortedDictionary<MemberName, SecondCheck>.Empty;
}

/// <summary>Kinds of failures of a guest.</summary>
public enum FailureCause
{
    /// <summary>A probe has missed too often.</summary>
    Probe,

    /// <summary>Its hypervisor reports a panic, an expired watchdog or a reset loop.</summary>
    Crash,

    /// <summary>It is paused for an I/O error, or its host cannot read its disks.</summary>
    Storage,
}

/// <summary>What another member has found when it repeated the probes, or read the disks.</summary>
/// <param name="Result">The result.</param>
/// <param name="Index">The entry that recorded it.</param>
public sealed record SecondCheck(CheckResult Result, long Index);

/// <summary>Results of a <see cref="SecondCheck"/>.</summary>
public enum CheckResult
{
    /// <summary>The member cannot tell: it has never reached the guest, or has no way to read its disks.</summary>
    Unknown,

    /// <summary>It works from there.</summary>
    Works,

    /// <summary>It fails from there too.</summary>
    Fails,

    /// <summary>Other guests are unreachable from there too.</summary>
    SeveralFail,
}

/// <summary>A restart of a failed guest that was ordered.</summary>
/// <param name="Reason">Text for the operator.</param>
/// <param name="Cause">The kind of the failure.</param>
/// <param name="Host">Where it is to be started.</param>
/// <param name="IsMove">That is not its present host.</param>
/// <param name="Index">The entry that ordered it.</param>
public sealed record GuestRestart(string Reason, FailureCause Cause, MemberName Host, bool IsMove, long Index)
{
    /// <summary>
    /// Whether the owner stops the VM now. A backup may have begun since the last search, so it searches first. A host without its
    /// storage may be unable to search.
    /// </summary>
    internal bool IsDue(VmState state, VmObservation seen) =>
        state.Stop is not null || Cause == FailureCause.Storage || (seen.SearchedSince >= Index && !seen.Activity.IsBusy);
}

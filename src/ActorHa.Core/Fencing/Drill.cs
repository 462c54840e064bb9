using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>
/// A fence drill in progress: off, proven, on, joined, admitted. Each step holds its entry's index, or 0 until it happens.
/// </summary>
/// <param name="Operator">Who ordered it.</param>
/// <param name="Executor">The member that carries it out and measures it.</param>
/// <param name="Request">Its fence request.</param>
/// <param name="Index">Entry that began it.</param>
public sealed record Drill(string Operator, MemberName Executor, Epoch Request, long Index)
{
    /// <summary>Proven off.</summary>
    public long Off { get; init; }

    /// <summary>The power-on was ordered.</summary>
    public long On { get; init; }

    /// <summary>The host has booted again.</summary>
    public long Joined { get; init; }

    /// <summary>It may own VMs again.</summary>
    public long Admitted { get; init; }

    /// <summary>See <see cref="Proof.Visible"/>.</summary>
    public TimeSpan? Visible { get; init; }

    /// <summary>What went wrong.</summary>
    public string Fault { get; init; } = "";

    /// <summary>What it tests; null in a drill that was recorded before 0.6.0.</summary>
    [Since("0.6.0")]
    public DrillScope? Scope { get; init; }

    /// <summary>See <see cref="DrillCutWrongly"/>.</summary>
    [Since("0.6.0")]
    public long WrongCut { get; init; }
}

/// <summary>What a drill tests.</summary>
/// <param name="Level">The only fence level that it uses.</param>
/// <param name="IsIdentified">The level's devices have shown that their plugs are the host's.</param>
/// <param name="Guest">The self-test's guest, which fails over before the host gets its power back.</param>
public sealed record DrillScope(int Level, bool IsIdentified, VmName? Guest);

/// <summary>How well a drill went.</summary>
public enum DrillGrade
{
    /// <summary>Off, proven within <see cref="DrillRules.GoodWithin"/>, back and admitted.</summary>
    Good,

    /// <summary>All steps succeeded, but the proof took longer.</summary>
    Slow,

    /// <summary>A step did not happen.</summary>
    Failed,
}

/// <summary>The newest drill's result.</summary>
/// <param name="Index">Entry that ended it.</param>
/// <param name="Grade">How well it went.</param>
public sealed record DrillResult(long Index, DrillGrade Grade);

/// <summary>A drill begins, in one entry with its fence request and <see cref="FenceSwitching"/>.</summary>
public sealed record DrillBegan(MemberName Host, Epoch Request, MemberName Executor, string Operator) : Event
{
    /// <summary>See <see cref="Drill.Scope"/>.</summary>
    [Since("0.6.0")]
    public DrillScope? Scope { get; init; }

    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.With(Host, h => h with { Drill = new Drill(Operator, Executor, Request, index) { Scope = Scope } });
}

/// <summary>A drill is over.</summary>
/// <param name="Host">The host.</param>
/// <param name="Grade">How well it went.</param>
/// <param name="Detail">The times, or what failed.</param>
/// <param name="Settle">The minimum <c>settle</c> that the device's measured delay requires; null when it was not measured.</param>
public sealed record DrillEnded(MemberName Host, DrillGrade Grade, string Detail, TimeSpan? Settle) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.With(Host, h => h with { Drill = null, Drilled = new DrillResult(index, Grade) });
}

/// <summary>A drill has not cut its host, and may have cut another machine. It ends when the outlet has its power back.</summary>
/// <param name="Host">The drilled host.</param>
/// <param name="Fault">What was seen.</param>
/// <param name="Silent">The hosts that fell silent instead. The drill's unanswered commands count as theirs too (rule 12).</param>
[Since("0.6.0")]
public sealed record DrillCutWrongly(MemberName Host, string Fault, ImmutableArray<MemberName> Silent) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index)
    {
        if (s.Host(Host) is not { Drill: { } drill, OpenSwitches: var open }) return s;
        var next = s.With(Host, h => h with { Drill = drill with { Fault = Fault, WrongCut = index } });
        // Their arming has changed, so their own drivers do not shorten the wait for these commands.
        foreach (var other in Silent)
            next = next.With(other, h => h with { OpenSwitches = h.OpenSwitches.Union(open), ArmingChanged = index });
        return next;
    }
}

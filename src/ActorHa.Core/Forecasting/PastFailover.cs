using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>One VM in a past failover. Its times count from the host's last sign of life.</summary>
/// <param name="Vm">The VM.</param>
/// <param name="Target">The host that took it; null = none.</param>
/// <param name="Started">When its start was ordered.</param>
/// <param name="Running">When its process was confirmed.</param>
/// <param name="Reason">Why it did not run, if it did not.</param>
public sealed record PastStart(
    VmName Vm, MemberName? Target = null, TimeSpan? Started = null, TimeSpan? Running = null, string Reason = "")
{
    /// <summary>When its probes first answered; null = it has none, or they did not.</summary>
    public TimeSpan? Answered { get; init; }
}

/// <summary>A failover, as the journal has recorded it. Its times count from the host's last sign of life.</summary>
/// <param name="Host">The host that was lost.</param>
/// <param name="Request">The entry in which that was noticed.</param>
/// <param name="ProofEntry">The entry in which it was proven off.</param>
/// <param name="Proof">The proof.</param>
/// <param name="Noticed">Its silence until the request. See <see cref="IsExact"/>.</param>
/// <param name="Vms">The VMs that were placed or had to wait, in that order.</param>
public sealed record PastFailover(
    MemberName Host, JournalEntry Request, JournalEntry ProofEntry, Proof Proof, TimeSpan Noticed, ImmutableArray<PastStart> Vms)
{
    /// <summary>A VM that is first placed later than this after the proof is no part of the failover.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromMinutes(10);

    /// <summary>
    /// Whether the request states the real silence. Otherwise that is taken from the timers, and all times may be too short.
    /// </summary>
    public bool IsExact { get; init; }

    /// <summary>Whether later entries could not change it any more.</summary>
    public bool IsComplete { get; private init; }

    /// <summary>When the host was proven off.</summary>
    public TimeSpan Fenced => Since(ProofEntry);

    /// <summary>When the last VM that came back was running; null = none did.</summary>
    public TimeSpan? Took => Vms.Max(vm => vm.Running);

    /// <summary>Reads a failover; null if the entry proves no host off, or an operator had ordered that.</summary>
    /// <param name="proven">The entry with the proof.</param>
    /// <param name="around">Entries from before the request on, in order.</param>
    /// <param name="timers">The timers in force.</param>
    public static PastFailover? Read(JournalEntry proven, IReadOnlyList<JournalEntry> around, Timers timers)
    {
        if (proven.Events.OfType<HostFenced>().FirstOrDefault() is not { } fenced) return null;
        var line = around.Where(entry => entry.Lineage == proven.Lineage).ToList();
        var request = line.Find(entry => entry.Events.OfType<FenceRequested>().Any(r => r.Request == fenced.Request)) ?? proven;
        var requested = request.Events.OfType<FenceRequested>().FirstOrDefault();
        if (requested is { Reason: not FenceReason.SilentHost }) return null;

        var silence = requested?.Silence;
        foreach (var entry in line.Where(entry => entry.Index < proven.Index))
        {
            var renewed = entry.Events.Select(RenewedSilence.In).FirstOrDefault(again => again?.Request == fenced.Request);
            if (renewed is not null) (request, silence) = (entry, renewed.Silence);
        }

        var failover = new PastFailover(fenced.Host, request, proven, fenced.Proof, silence ?? UsualSilence(request, timers), []);
        var starts = new FailoverStarts(failover);
        foreach (var entry in line.Where(entry => entry.Index >= proven.Index)) starts.Read(entry);
        return failover with { Vms = starts.Vms, IsExact = silence is not null, IsComplete = starts.IsComplete };
    }

    /// <summary>
    /// See <see cref="FenceRequested.Silence"/>. A host that responds without its agent may have rebooted long ago. A failover does not
    /// wait for the upgrade that lets this be recorded.
    /// </summary>
    internal static TimeSpan? SilenceToRecord(ClusterState s, View v, MemberName host) =>
        v.Peer(host) is { EverHeard: true, Verdict: not Verdict.AgentSilent } peer && s.AllRunThisRelease() ? v.Now - peer.LivedAt : null;

    /// <summary>The silence that the timers demand. Where the device reported power off, the request also orders the power-off.</summary>
    public static TimeSpan UsualSilence(JournalEntry request, Timers timers) =>
        request.Events.Any(e => e is FenceSwitching) ? timers.LookAfter : timers.SuspectAfter - timers.Challenge;

    /// <summary>Two members' clocks may differ.</summary>
    internal TimeSpan Since(JournalEntry entry) => Noticed + (entry.When > Request.When ? entry.When - Request.When : TimeSpan.Zero);
}

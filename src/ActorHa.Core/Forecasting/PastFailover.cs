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
/// <param name="Noticed">The silence that the timers demand before a request. The journal does not record the real one.</param>
/// <param name="Vms">The VMs that were placed or had to wait, in that order.</param>
public sealed record PastFailover(
    MemberName Host, JournalEntry Request, JournalEntry ProofEntry, Proof Proof, TimeSpan Noticed, ImmutableArray<PastStart> Vms)
{
    /// <summary>What happens later than this after the proof is no longer counted as a part of the failover.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromMinutes(10);

    /// <summary>When the host was proven off.</summary>
    public TimeSpan Fenced => Since(ProofEntry);

    /// <summary>When the last VM that came back was running; null = none did.</summary>
    public TimeSpan? Took => Vms.Max(vm => vm.Running);

    /// <summary>Reads a failover; null if the entry proves no host off, or an operator had ordered that.</summary>
    /// <param name="proven">The entry with the proof.</param>
    /// <param name="around">Entries from before the request to the end of the <see cref="Window"/>, in order.</param>
    /// <param name="timers">The timers in force.</param>
    public static PastFailover? Read(JournalEntry proven, IReadOnlyList<JournalEntry> around, Timers timers)
    {
        if (proven.Events.OfType<HostFenced>().FirstOrDefault() is not { } fenced) return null;
        var line = around.Where(entry => entry.Lineage == proven.Lineage).ToList();
        var request = line.Find(entry => entry.Events.OfType<FenceRequested>().Any(r => r.Request == fenced.Request)) ?? proven;
        if (request.Events.Any(e => e is FenceRequested { Reason: not FenceReason.SilentHost })) return null;
        // Where the device reported power off, the request and the power-off are one entry.
        var silence = request.Events.Any(e => e is FenceSwitching) ? timers.LookAfter : timers.SuspectAfter - timers.Challenge;
        var failover = new PastFailover(fenced.Host, request, proven, fenced.Proof, silence, []);
        var later = line
            .Where(entry => entry.Index > proven.Index)
            .TakeWhile(entry => entry.When - proven.When <= Window && !entry.Events.Any(e => e is HostFenced))
            .ToList();
        // Once the host is back, further starts are no part of the failover. Guests may still be booting.
        var starts = later.TakeWhile(entry => !entry.Events.Any(e => IsBack(e, fenced.Host))).ToList();
        var answers = later.Skip(starts.Count).Where(entry => entry.Events.All(e => e is GuestAnswered));
        return failover with { Vms = failover.Starts([proven, .. starts, .. answers]) };
    }

    private static bool IsBack(Event e, MemberName host) => e is HostAdmitted admitted && admitted.Host == host;

    /// <summary>Two members' clocks may differ.</summary>
    private TimeSpan Since(JournalEntry entry) => Noticed + (entry.When > Request.When ? entry.When - Request.When : TimeSpan.Zero);

    private ImmutableArray<PastStart> Starts(IEnumerable<JournalEntry> entries)
    {
        OrderedDictionary<VmName, PastStart> vms = [];
        HashSet<VmName> others = [];
        foreach (var (entry, e) in entries.SelectMany(entry => entry.Events.Select(e => (entry, e))))
        {
            switch (e)
            {
                // A VM that is first heard of in this way was not lost with the host.
                case VmReleased released when !vms.ContainsKey(released.Vm): others.Add(released.Vm); break;
                case VmWanted wanted when !vms.ContainsKey(wanted.Vm): others.Add(wanted.Vm); break;
                case VmAssigned a when IsOpen(a.Vm): vms[a.Vm] = new(a.Vm, a.Host); break;
                case VmWaiting w when IsOpen(w.Vm): vms[w.Vm] = vms.GetValueOrDefault(w.Vm, new(w.Vm)) with { Reason = w.Reason }; break;
                case VmStarting s when Pending(s.Vm) is { } vm: vms[s.Vm] = vm with { Started = Since(entry) }; break;
                case VmFailed f when Pending(f.Vm) is { } vm: vms[f.Vm] = vm with { Reason = $"failed: {f.Reason}" }; break;
                case VmActive a when Pending(a.Vm) is { } vm: vms[a.Vm] = vm with { Running = Since(entry), Reason = "" }; break;
                case GuestAnswered g when vms.GetValueOrDefault(g.Vm) is { Running: not null, Answered: null } vm:
                    vms[g.Vm] = vm with { Answered = Since(entry) };
                    break;
            }
        }
        return [.. vms.Values];

        bool IsOpen(VmName vm) => !others.Contains(vm) && vms.GetValueOrDefault(vm)?.Running is null;

        PastStart? Pending(VmName vm) => vms.GetValueOrDefault(vm) is { Running: null } start ? start : null;
    }
}

using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace ActorHa.Core;

/// <summary>
/// Challenges a host that seems to have failed. The host has a fence pending from here on, and refutes it if it can append.
/// </summary>
public sealed record FenceRequested(Epoch Request, MemberName Host, Incarnation Incarnation, MemberName Asker, string? Operator) : Event
{
    /// <summary>Only half of the hosts stay eligible, and not a majority of them.</summary>
    [Since("0.3.0")]
    public bool LeavesHalf { get; init; }

    /// <summary>See <see cref="FenceRequest.RecordedReason"/>.</summary>
    [Since("0.5.0")]
    public FenceReason? RecordedReason { get; init; }

    /// <summary>The time since the host's last sign of life; null = its guests may have stopped earlier. It decides nothing.</summary>
    [Since("0.9.0")]
    public TimeSpan? Silence { get; init; }

    /// <summary>Why the fence is requested.</summary>
    [JsonIgnore]
    public FenceReason Reason => RecordedReason ?? FenceReasons.Implied(Operator);

    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index)
    {
        if (s.Host(Host).IsClosed || s.Host(Host).Joined != Incarnation) return s;
        var request = new FenceRequest(Request, Incarnation, Asker, Operator, index, null, null, 0, index, 0, 0)
        {
            RecordedReason = RecordedReason,
        };
        return (s with { LastEpoch = VmAssigned.Max(s.LastEpoch, Request) }).With(Host, h => h with { Request = request });
    }
}

/// <summary>Rule 9: the executor commits this before its first power-off command. A takeover is recorded with the same event.</summary>
public sealed record FenceSwitching(Epoch Request, MemberName Host, MemberName Executor, AgentRun Run) : Event
{
    /// <summary>Only where this ends a dispute without a new challenge. See <see cref="FenceRequested.Silence"/>.</summary>
    [Since("0.9.0")]
    public TimeSpan? Silence { get; init; }

    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Host(Host).Request is not { } r || r.Number != Request
        ? s
        : s.With(Host, h => h with
        {
            Request = r with { Executor = Executor, ExecutorRun = Run, SwitchIndex = index, ProgressIndex = index, Switches = r.Switches + 1 },
            OpenSwitches = h.OpenSwitches.Add(index),
        });
}

/// <summary>The executor sends nothing more. With <paramref name="AllAnswered"/>, none of its commands can take effect later.</summary>
public sealed record FenceEnded(Epoch Request, MemberName Host, long Switch, bool AllAnswered, string Reason) : Event
{
    /// <summary>The device has refused a command.</summary>
    [Since("0.5.0")]
    public bool IsRefused { get; init; }

    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.With(Host, h => h with
    {
        OpenSwitches = AllAnswered ? h.OpenSwitches.Remove(Switch) : h.OpenSwitches,
        SwitchEnded = AllAnswered ? index : h.SwitchEnded,
        Request = h.Request is { } r && r.Number == Request && r.SwitchIndex == Switch
            ? r with { Executor = null, ExecutorRun = null, ProgressIndex = index }
            : h.Request,
    });
}

/// <summary>The executor's device is slow, but answers, so no other member takes over yet.</summary>
[Since("0.4.0")]
public sealed record FenceProgressed(MemberName Host, long Switch) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Host(Host).Request is { } r && r.SwitchIndex == Switch
        ? s.With(Host, h => h with { Request = r with { ProgressIndex = index } })
        : s;
}

/// <summary>A level did not prove the host off; the next one is tried (after the last the first again, with back-off).</summary>
public sealed record FenceLevelFailed(Epoch Request, MemberName Host, int Level, string Reason) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Host(Host).Request is not { } r || r.Number != Request
        ? s
        : s.With(Host, h => h with { Request = r with { Level = Level + 1, ProgressIndex = index } });
}

/// <summary>The request is withdrawn by the host itself or, until a power-off is authorised, by any member that sees it alive.</summary>
/// <param name="Request">The request's epoch.</param>
/// <param name="Host">Its target.</param>
/// <param name="By">The member that withdraws it.</param>
/// <param name="ByAnswer">
/// False: the host's own agent withdraws it. True: its agent is down, but another of its processes responds. In both cases the requester
/// does not ask again until it gets a sign of life itself.
/// </param>
public sealed record FenceWithdrawn(Epoch Request, MemberName Host, MemberName By, bool? ByAnswer = null) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Host(Host).Request is not { } r || r.Number != Request
        ? s
        : s.With(Host, h => h with
        {
            Request = null,
            // A withdrawal before any power-off says nothing about the commands of an earlier request.
            OpenSwitches = By == Host && r.EverSwitched ? [] : h.OpenSwitches,
            Refuted = By == Host || ByAnswer == true ? h.Refuted.SetItem(r.Asker, index) : h.Refuted,
            Spoke = By == Host && ByAnswer == false ? index : h.Spoke,
            Cut = h.OpenCut is null ? h.Cut : null,
        });
}

/// <summary>
/// The host records that it is alive while it may not withdraw the request yet (rule 13). The executor stops, and the host must be
/// challenged again before another power-off, also by members that do not hear it.
/// </summary>
public sealed record FenceDisputed(Epoch Request, MemberName Host) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Host(Host).Request is not { } r || r.Number != Request
        ? s
        : s.With(Host, h => h with { Spoke = index });
}

/// <summary>
/// A member gets responses from a host whose agent is down, and so cannot dispute the request itself. It counts as a dispute.
/// </summary>
[Since("0.6.0")]
public sealed record FenceDisputedByPeer(Epoch Request, MemberName Host) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => new FenceDisputed(Request, Host).Apply(s, index);
}

/// <summary>A host that has disputed the request seems to have failed again. It gets the time of a challenge to answer.</summary>
public sealed record FenceChallenged(Epoch Request, MemberName Host) : Event
{
    /// <inheritdoc cref="FenceRequested.Silence"/>
    [Since("0.9.0")]
    public TimeSpan? Silence { get; init; }

    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Host(Host).Request is not { } r || r.Number != Request
        ? s
        : s.With(Host, h => h with { Request = r with { Challenged = index } });
}

/// <summary>
/// Proof that a boot has ended: what was read, when, and for which request. Recorded before any of its VMs starts elsewhere.
/// </summary>
public sealed record HostFenced(Epoch Request, MemberName Host, Incarnation Incarnation, Proof Proof) : Event
{
    /// <summary>The host had been shut down in order, and had released all its VMs.</summary>
    [Since("0.4.0")]
    public bool WasShutDown { get; init; }

    /// <summary>No policy powers the host on again, because somebody has shut it down, perhaps to work on it.</summary>
    [Since("0.5.0")]
    public bool StaysOff { get; init; }

    /// <summary>The VMs that were lost with that boot, for their history. It decides nothing.</summary>
    [Since("0.9.0")]
    public ImmutableArray<VmName>? Lost { get; init; }

    /// <summary>The proof of a host's open request. It does not wait for the upgrade that lets it name the VMs.</summary>
    internal static HostFenced Of(ClusterState s, MemberName host, Proof proof)
    {
        var request = s.Host(host).Request!;
        ImmutableArray<VmName> lost = [.. s.Vms.Keys.Where(vm => s.Owns(host, vm))];
        return new(request.Number, host, request.Incarnation, proof) { Lost = s.AllRunThisRelease() && !lost.IsEmpty ? lost : null };
    }

    /// <summary>The same proof, with the marks of an orderly shutdown where that is so.</summary>
    internal HostFenced Marked(ClusterState s)
    {
        if (!s.Host(Host).Leaving || Presence.Vms(s, Host).Count > 0) return this;
        // A host that an operator powers off stays off anyway.
        var staysOff = s.Host(Host) is { Request.Operator: null, IsRebooting: false };
        return this with { WasShutDown = true, StaysOff = staysOff };
    }

    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Host(Host).Request is not { } r || r.Number != Request || r.Incarnation != Incarnation
        ? s
        : s.With(Host, h => h with
        {
            Request = null,
            Reported = s.Restored > 0 || s.Vms.Any(vm => vm.Value.Added > h.Reported) ? index : h.Reported,
            Over = Incarnation > h.Over ? Incarnation : h.Over,
            // Neither a power-off by an operator nor a shutdown counts against the host.
            Fences = h.Fences + (r.Operator is null && !WasShutDown ? 1 : 0),
            Announced = null,
            Leaving = false,
            IsRebooting = false,
            SwitchedOff = Proof.ByDevice
                ? new SwitchedOff(r.Level, r.Operator is not null || StaysOff, 0, index) { WasRunning = Proof.WasRunning && !h.Leaving }
                : h.SwitchedOff,
            Cut = h.Cut?.AfterProof(r, Proof, index),
            LastFenced = Proof.ByDevice ? index : h.LastFenced,
            Drill = h.Drill is { } d && d.Request == Request ? d with { Off = index, Visible = Proof.Visible } : h.Drill,
        });
}

/// <summary>What proves that a host is off.</summary>
/// <param name="Method">How: <see cref="Device"/>, <see cref="Person"/>.</param>
/// <param name="Says">The readings or the operator's statement, as text.</param>
/// <param name="Visible">
/// From the end of the request's first power-off command to the call that first read "off"; null when that was not measured.
/// </param>
public sealed record Proof(string Method, ImmutableArray<string> Says, TimeSpan? Visible = null)
{
    /// <summary>Two readings of a fence device.</summary>
    public const string Device = "fence device";

    /// <summary>An operator's confirmation.</summary>
    public const string Person = "person";

    /// <summary>The device was on before the cut. A journal of 0.6.0 has this in the place of a <see cref="PowerCut"/>.</summary>
    [Since("0.6.0")]
    public bool WasRunning { get; init; }

    /// <summary>Whether the device powered it off, with or without a second proof.</summary>
    [JsonIgnore]
    public bool ByDevice => Method == Device || Method.StartsWith($"{Device} and ", StringComparison.Ordinal);
}

/// <summary>Orders a host to be powered on, and names the member that does it.</summary>
public sealed record PowerOnOrdered(MemberName Host, MemberName Executor, AgentRun Run, string Operator) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.With(Host, h => h with
    {
        PowerOn = new PowerOnOrder(Executor, Run, Operator, index),
        Drill = h.Drill is { On: 0 } d ? d with { On = index } : h.Drill,
    });
}

/// <summary>An operator has ordered a fenced host to be off, so ActorHa does not give its power back.</summary>
[Since("0.6.0")]
public sealed record HostKeptOff(MemberName Host) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index)
    {
        if (s.Host(Host) is { SwitchedOff: null, Cut: null }) return s;

        var off = s.Host(Host).SwitchedOff;
        var kept = off is null ? null : off with { ByOperator = true, WasRunning = false };
        return s.With(Host, h => h with { SwitchedOff = kept, Cut = null, PowerOn = null });
    }
}

/// <summary>The power-on was executed, or has failed.</summary>
public sealed record PowerOnEnded(MemberName Host, bool Done, string Detail) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.With(Host, h => h with
    {
        PowerOn = null,
        // If the device reports power on, the host only has to boot. Otherwise the policy may retry later.
        SwitchedOff = Done ? null : h.SwitchedOff is { } off ? off with { Tries = off.Tries + 1, TriedIndex = index } : null,
        Cut = h.Cut?.AfterPowerOn(h, Done, index),
        Drill = h.Drill is { } d && !Done ? d with { Fault = $"it could not be switched on: {Detail}" } : h.Drill,
    });
}

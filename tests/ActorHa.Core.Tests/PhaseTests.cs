using static ActorHa.Core.Tests.Case;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>The life cycles of a VM and of a fence request, state by state (docs/internals/architecture.md).</summary>
public sealed class PhaseTests
{
    [Fact]
    public void A_vm_leaves_one_host_and_starts_on_another()
    {
        var c = TheSite();
        Assert.Equal(VmPhase.Active, c.State.PhaseOf(Mail));
        Assert.Equal(VmPhase.Stopping, After(new VmStopping(Mail, E(1), RunOf(A), "it moves")));
        Assert.Equal(VmPhase.Waiting, After(new VmReleased(Mail, E(1), false)));
        Assert.Equal(VmPhase.Assigned, After(new VmAssigned(Mail, B, I(1), E(6))));
        Assert.Equal(VmPhase.Starting, After(new VmStarting(Mail, E(6), I(1), RunOf(B))));
        // What failed has no permission to start any more.
        Assert.Equal(VmPhase.Assigned, After(new VmFailed(Mail, E(6), "killed")));
        c.And(new VmWanted(Mail, false, "operator"));
        Assert.Equal(VmPhase.Stopped, After(new VmReleased(Mail, E(6), false)));

        VmPhase After(Event e) => c.And(e).State.PhaseOf(Mail);
    }

    [Fact]
    public void A_vm_whose_host_is_proven_off_waits_whatever_it_did_there()
    {
        var state = TheSite().And(Asks(A, B), Fenced(A)).State;
        Assert.Equal((VmPhase.Active, VmPhase.Waiting), (state.Vm(Mail).Phase, state.PhaseOf(Mail)));
        Assert.Equal(VmPhase.Stopped, state.With(Mail, v => v with { Wanted = false }).PhaseOf(Mail));
    }

    [Fact]
    public void A_request_is_a_challenge_before_and_after_the_host_has_disputed_it()
    {
        var c = TheSite();
        Assert.Equal(FencePhase.Challenged, After(Asks(A, B)));
        Assert.Equal(FencePhase.Switching, After(Switches(A, B)));
        Assert.Equal(FencePhase.Disputed, After(new FenceDisputed(E(5), A)));
        Assert.Equal(FencePhase.ChallengedAnew, After(new FenceChallenged(E(5), A)));
        Assert.Equal(FencePhase.Switching, After(Switches(A, B)));
        Assert.Equal(FencePhase.HalfProven, After(new FenceHalfProven(E(5), A, I(1), AProof)));

        FencePhase After(Event e)
        {
            var host = c.And(e).State.Host(A);
            return host.Request!.Phase(host);
        }
    }
}

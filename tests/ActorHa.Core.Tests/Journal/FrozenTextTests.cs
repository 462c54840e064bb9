using static ActorHa.Core.Tests.Case;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>Text that is also data. Do not reword it: old journals and members of the previous release depend on its exact bytes.</summary>
public sealed class FrozenTextTests
{
    private const string Op = "operator";

    /// <summary>They are stored in every proof, and replay compares them.</summary>
    [Fact]
    public void The_methods_of_a_proof_keep_their_names()
    {
        Assert.Equal(["fence device", "person"], new[] { Proof.Device, Proof.Person });
        Assert.True(new Proof("fence device and watchdog", []).ByDevice);
    }

    /// <summary>Replay puts this sentence into the state, so it is part of the state hashes in existing journals.</summary>
    [Fact]
    public void A_failed_power_on_in_a_drill_keeps_its_sentence()
    {
        var state = Drilling(out _).And(new PowerOnEnded(B, false, "timeout")).State;
        Assert.Equal("it could not be switched on: timeout", state.Host(B).Drill!.Fault);
    }

    /// <summary>
    /// A host records a waiting reason whenever it differs from the stored one. Two hosts that do not hear each other both do so, and
    /// with different wording they would overwrite each other for ever during an upgrade. This holds for every reason of
    /// <see cref="Placer"/>, and for the reasons about disks and searches that it passes on.
    /// </summary>
    [Fact]
    public void Waiting_reasons_keep_their_wording()
    {
        var state = Given(Configures(), Joins(A), Admits(A), Joins(B), Admits(B)).State;
        string Reason(VmName vm, params MemberName[] hosts) => Placer.Place(state, hosts.ToHashSet()).Single(p => p.Vm == vm).Reason;

        Assert.StartsWith("waits for memory: needs ", Reason(Tickets, B), StringComparison.Ordinal);
        Assert.Equal("waits for its host applejack: not marked for failover", Reason(MonitorVm, B));
        Assert.Equal("waits for a host that may run it", Reason(Mail));
    }

    private static Case Drilling(out Epoch request)
    {
        var site = DrillTests.Site();
        var begun = site.Commands(new DrillHost(B, Op)).Findings.Next!;
        request = begun.Events.OfType<FenceRequested>().Single().Request;
        return site.AndMine([.. begun.Events]);
    }
}

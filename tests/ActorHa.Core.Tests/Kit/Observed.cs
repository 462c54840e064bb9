using System.Collections.Immutable;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>Pasts in observe mode.</summary>
internal static class Observed
{
    /// <summary>A new cluster that observes, seen by rainbowdash: both hosts are admitted, and mail and lists run on applejack.</summary>
    public static Case Site(string driver = "libvirt", bool armed = true, Action<World.Site.Builder>? change = null)
    {
        var c = Case.Given(Configures(Defined(driver) + change), new ObservationBegan("operator"));
        foreach (var m in new[] { A, B, W }) c.And(new AgentStarted(m, RunOf(m), "1"));
        foreach (var h in new[] { A, B }) c.And(Joins(h), Admits(h));
        foreach (var h in armed ? new[] { A, B } : []) c.And(new FencingArmed(h, Arming.Fingerprint(c.State, h), "verified"));
        return c.And(Runs(A, Mail, Lists), Runs(B)).As(B);
    }

    public static VmsObserved Runs(MemberName host, params VmName[] vms) =>
        new(host, 1, [.. vms], ImmutableSortedDictionary<VmName, bool>.Empty);
}

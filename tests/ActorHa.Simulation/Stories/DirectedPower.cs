using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>Stories of a chassis that cuts the power seconds after its answer, while somebody wants that power back or ends protection.</summary>
public static class DirectedPower
{
    private static readonly Variant OnByPolicy = Variant.Plain with { PowerOn = PowerOnPolicy.On };

    /// <summary>In the order in which they are played.</summary>
    public static readonly ImmutableArray<Base> All =
    [
        Late("the host was dark before", w => A(w).PowerOff(fence: false), OnByPolicy),
        Late("the host goes dark by itself before the order strikes", w =>
        {
            A(w).Freeze(kernelLives: false);
            AtTheOrder(w, () => In(w, 0.5, () => A(w).PowerOff(fence: false)));
        }, OnByPolicy),
        Late("the host reboots under the order", Reboots),
        Late("the host reboots under the order, and a person wants it on", w =>
        {
            Reboots(w);
            AtTheOrder(w, () => Insists(w, B(w)));
        }),
        Late("a person wants the host on at another member", w =>
        {
            A(w).PowerOff(fence: false);
            AtTheOrder(w, () => Insists(w, w["witness"]));
        }),
        Late("a person wants the host on before anybody has taken its VMs", w =>
        {
            w["witness"].Command(On(w) with { On = false, Force = true });
            B(w).CrashAgent(TimeSpan.FromSeconds(10));
            AtTheOrder(w, () => Insists(w, w["witness"]));
        }),
        Late("an order to switch on is overtaken by a fence", w =>
        {
            w.Chassis.Silent = true;
            A(w).PowerOff(fence: false);
            B(w).Command(new SetMaintenance(true, TimeSpan.FromSeconds(6), "operator"));
            In(w, 4, () => B(w).Command(On(w)));
            In(w, 10, () => w.Chassis.Silent = false);
        }),
        Late("a person ends protection before the power-off takes effect", w =>
        {
            w["witness"].Command(On(w) with { On = false, Force = true });
            AtTheOrder(w, () => B(w).Command(new Unprotect("operator")));
        }),
    ];

    private static Base Late(string name, Action<WorldModel> begin, Variant? site = null) => new(
        $"the chassis cuts late, {name}",
        begin,
        Variant: site,
        Prepare: w => w.Chassis.OffLatency = TimeSpan.FromSeconds(3));

    /// <summary>It is asked for while it boots, and joins just after the order to switch it off has left.</summary>
    private static void Reboots(WorldModel w)
    {
        A(w).Freeze(kernelLives: false);
        In(w, 0.3, () =>
        {
            A(w).PowerOff(fence: false);
            A(w).PowerOn();
        });
    }

    /// <summary>Just after the first order to switch off.</summary>
    private static void AtTheOrder(WorldModel w, Action action)
    {
        var orders = 0;
        w.OnStep += (_, kind, before, _) =>
        {
            if (kind != StepKind.Set || before) return;
            if (++orders == 1) In(w, 0, action);
        };
    }

    /// <summary>A person asks four times a second until the order has struck, and all the time just after a join.</summary>
    private static void Insists(WorldModel w, SimMember at)
    {
        for (var seconds = 0.0; seconds < 4; seconds += 0.25) In(w, seconds, () => at.Command(On(w)));
        w.OnStep += (_, kind, before, rule) =>
        {
            if (kind != StepKind.Append || before || rule != "join") return;
            for (var ms = 0; ms < 20; ms += 2) In(w, ms / 1000.0, () => at.Command(On(w)));
        };
    }

    private static PowerHost On(WorldModel w) => new(A(w).Name, true, false, "operator");

    private static SimMachine A(WorldModel w) => w["applejack"].Machine;

    private static SimMember B(WorldModel w) => w["rainbowdash"];

    private static void In(WorldModel w, double seconds, Action action) => w.Time.After(TimeSpan.FromSeconds(seconds), action);
}

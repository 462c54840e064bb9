using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>Stories of VMs that people run when the cluster gets them: they go on where they are.</summary>
public static class DirectedPeople
{
    private const string Name = "people";
    private static readonly VmName Vm = new("vm0");
    private static readonly Variant Shared = Variant.Plain with { People = 1 };

    /// <summary>In the order in which they are played.</summary>
    public static readonly ImmutableArray<Base> All =
    [
        new("people run VMs when the first configuration comes", _ => { }, 10, Shared),
        new("people start a VM that was taken out, and a moment later it is brought back", w =>
        {
            var config = w.Journal.State.Config;
            w.Members[2].Command(new ApplyConfig("text", "without", config with { Vms = config.Vms.Remove(Vm) }, null, Name));
            // Where it was last it would start first.
            In(w, 8, () => People.Start(w, w.Members[1], Vm));
            In(w, 8.1, () => w.Members[2].Command(new ApplyConfig("text", "with", config, null, Name)));
        }, 20, Shared),
    ];

    private static void In(WorldModel w, double seconds, Action action) => w.Time.After(TimeSpan.FromSeconds(seconds), action);
}

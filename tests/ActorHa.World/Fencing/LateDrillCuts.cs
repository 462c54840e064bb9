using ActorHa.Core;

namespace ActorHa.World;

/// <summary>
/// The power-offs of a drill whose device is later than <c>device-patience</c> allows. Only the drill's measurement protects against
/// them. So they are dropped if the drill fails, or if something else cuts the host first or boots it again.
/// </summary>
internal sealed class LateDrillCuts(WorldModel world)
{
    private readonly List<Cut> _pending = [];

    /// <summary>The drill whose host has lost its power by one of these commands.</summary>
    private Epoch? _struck;

    /// <summary>Carries a command out after that time. False if it is not the command of a drill.</summary>
    public bool TryAdd(SimMachine machine, TimeSpan latency, Action strike)
    {
        if (world.Journal.State.Host(machine.Name) is not { Request.Operator: not null, Drill: { } drill } host) return false;
        var cut = new Cut(machine, host.Boot, drill.Request);
        if (!StillApplies(cut)) return false;

        _pending.Add(cut);
        world.Time.After(latency, () =>
        {
            _pending.Remove(cut);
            if (!StillApplies(cut)) return;
            _struck = cut.Drill;
            strike();
        });
        return true;
    }

    /// <summary>Whether such a command is still to cut the machine's power.</summary>
    public bool IsPending(SimMachine machine) => _pending.Exists(cut => cut.Machine == machine && StillApplies(cut));

    private bool StillApplies(Cut cut)
    {
        var host = world.Journal.State.Host(cut.Machine.Name);
        if (host.Drill is not { Fault: "" } drill || drill.Request != cut.Drill) return false;
        if (cut.Machine.Boot != cut.Boot) return false;
        if (!cut.Machine.Powered) return _struck == cut.Drill;
        return host.Request is { Operator: not null } request && request.Number == cut.Drill;
    }

    private sealed record Cut(SimMachine Machine, BootId Boot, Epoch Drill);
}

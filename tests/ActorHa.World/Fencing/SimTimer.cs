using ActorHa.Core;

namespace ActorHa.World;

/// <summary>
/// One timer of an agent, set anew when it has gone off. It ends with this life of the agent, goes by the machine's clock and never
/// before its time; when a hung machine wakes, late.
/// </summary>
/// <remarks>What it needs is made once: timers go off more often than anything else happens.</remarks>
internal sealed class SimTimer
{
    private readonly WorldModel _world;
    private readonly SimMachine _machine;
    private readonly Action _goOff;
    private Instant _due;

    /// <summary>A timer of the life that the agent has now.</summary>
    /// <param name="world">Whose time it is.</param>
    /// <param name="member">The agent.</param>
    /// <param name="action">Hears when its time was, on the machine's clock.</param>
    public SimTimer(WorldModel world, SimMember member, Action<Instant> action)
    {
        (_world, _machine) = (world, member.Machine);
        var life = member.Life;
        Action run = () => { if (life == member.Life) action(_due); };
        _goOff = () => _machine.OnRunning(run);
    }

    /// <summary>It goes off after this. It must not be set while it runs.</summary>
    public void Set(TimeSpan delay)
    {
        _due = _machine.Now + delay;
        _world.Time.After(_machine.ClockRate == 1 ? delay : delay / _machine.ClockRate + TimeSpan.FromTicks(1), _goOff);
    }
}

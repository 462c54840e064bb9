using ActorHa.Core;

namespace ActorHa.World;

/// <summary>What a machine does when its supply has power again: IPMI's three power restore policies.</summary>
public enum PowerReturn
{
    /// <summary>It boots. The manual asks for this.</summary>
    PowerOn,

    /// <summary>It boots if it was running when the power went.</summary>
    LastState,

    /// <summary>It stays off.</summary>
    StayOff,
}

/// <summary>A machine's way to the mains: a switched outlet, which keeps its state through a power failure, and a cord.</summary>
public sealed class SimPowerSupply(WorldModel world, SimMachine machine)
{
    private static readonly TimeSpan BmcBootTime = TimeSpan.FromSeconds(30);

    private Instant? _returnedAt;
    private bool _wasRunning;

    /// <summary>The firmware's setting.</summary>
    public PowerReturn OnReturn { get; set; }

    /// <summary>Whether the outlet itself has power.</summary>
    public bool HasMains { get; private set; } = true;

    /// <summary>Whether the outlet is switched on.</summary>
    public bool IsOutletOn { get; private set; } = true;

    /// <summary>Whether the cord is in the outlet.</summary>
    public bool HasCord { get; private set; } = true;

    /// <summary>Whether the machine has a second cord, in a socket that no fence device switches.</summary>
    public bool HasSecondCord { get; set => Change(() => field = value); }

    /// <summary>Whether the machine could run.</summary>
    public bool IsLive => HasMains && (HasSecondCord || (IsOutletOn && HasCord));

    /// <summary>Whether the machine's BMC has power, and has booted.</summary>
    public bool RunsBmc => IsLive && !(world.Time.Now - _returnedAt < BmcBootTime);

    /// <summary>The power fails, or returns.</summary>
    public void SetMains(bool isThere) => Change(() => HasMains = isThere);

    /// <summary>The cord is pulled, or plugged in.</summary>
    public void SetCord(bool isIn) => Change(() => HasCord = isIn);

    /// <summary>The outlet is switched.</summary>
    internal void SetOutlet(bool isOn) => Change(() => IsOutletOn = isOn);

    /// <summary>A person does whatever it takes to give the machine power.</summary>
    internal void Connect() => Change(() => HasMains = IsOutletOn = HasCord = true);

    private void Change(Action change)
    {
        var wasLive = IsLive;
        change();
        if (IsLive == wasLive) return;
        if (wasLive)
        {
            _wasRunning = machine.Powered;
            machine.PowerOff(fence: !IsOutletOn);
            return;
        }

        _returnedAt = world.Time.Now;
        var boots = OnReturn == PowerReturn.LastState ? _wasRunning : OnReturn == PowerReturn.PowerOn;
        if (boots) machine.PowerOn();
    }
}

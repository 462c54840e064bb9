using ActorHa.Core;

namespace ActorHa.Ports;

/// <summary>
/// One plug of a fence device, which cuts one host's power and reports truthfully whether it is off. A device has one outstanding request
/// at a time. Device and network faults are returned, never thrown. Each <c>patience</c> is the caller's timeout for one request; a
/// device that is configured with a longer timeout uses its own.
/// </summary>
public interface IFenceDevice : IAsyncDisposable
{
    /// <summary>The display name, such as <c>modular-server 192.0.2.2 blade 1</c>.</summary>
    string Name { get; }

    /// <summary>Says which machine, in which boot, is behind the plug. It is called whenever the journal has changed.</summary>
    /// <param name="hardware">The hardware identity that tells that machine from the other hosts; null = not known.</param>
    /// <param name="boot">The machine's newest boot.</param>
    void Expect(HostHardware? hardware, Incarnation boot)
    {
    }

    /// <summary>Gives the other members' UUIDs, none of which may be behind the plug. It is called with <see cref="Expect"/>.</summary>
    void Exclude(IReadOnlyList<string> uuids)
    {
    }

    /// <summary>Reads the power state. Each call sends a new request, and responses to earlier requests are discarded.</summary>
    Task<PowerReading> ReadAsync(TimeSpan patience, CancellationToken cancel);

    /// <summary>
    /// Takes the timestamp that limits how long the power-off commands of one attempt stay valid. For SNMPv3 it holds the device's engine
    /// boots and time, and the device refuses a message more than 150 s from it (RFC 3414 section 3.2). It is taken once, just before
    /// FenceSwitching is appended, so it is never newer than the commit. Null if the device has not responded yet.
    /// </summary>
    SwitchStamp? Stamp();

    /// <summary>
    /// Names the order to which the next power commands belong. A device that pauses its logins after a refused password still tries one
    /// for each order, however many commands that has.
    /// </summary>
    /// <param name="order">The same text for all commands of one fence, drill or power-on.</param>
    void NameOrder(string order)
    {
    }

    /// <summary>Forces the power off, in a message that carries the stamp's time however late it is sent.</summary>
    Task<SwitchAnswer> ForceOffAsync(SwitchStamp? stamp, TimeSpan patience, CancellationToken cancel);

    /// <summary>Switches the power on.</summary>
    Task<SwitchAnswer> PowerOnAsync(TimeSpan patience, CancellationToken cancel);

    /// <summary>Checks without switching whether fencing would work and hits the right host.</summary>
    /// <param name="hostMacs">The host's own network addresses, lower case with colons.</param>
    /// <param name="patience">The timeout of each request.</param>
    /// <param name="cancel">Cancels the call.</param>
    Task<ProtectionCheck> CheckAsync(IReadOnlyList<string> hostMacs, TimeSpan patience, CancellationToken cancel);

    /// <summary>
    /// <see cref="CheckAsync"/> for observe mode: it only reads, and so may not learn whether it has the right to switch.
    /// </summary>
    Task<ProtectionCheck> InspectAsync(IReadOnlyList<string> hostMacs, TimeSpan patience, CancellationToken cancel) =>
        Task.FromResult(new ProtectionCheck(false, $"{Name} is not checked in observe mode", TimeSpan.Zero));
}

/// <summary>Limits the time in which power-off commands can take effect. Its content depends on the driver.</summary>
public abstract record SwitchStamp;

/// <summary>A fence device's response to a power command.</summary>
/// <param name="Result">The command's outcome.</param>
/// <param name="Detail">For the operator.</param>
public sealed record SwitchAnswer(SwitchResult Result, string Detail);

/// <summary>The outcome of a power command.</summary>
public enum SwitchResult
{
    /// <summary>The device acknowledged. Proves nothing about the power: read it.</summary>
    Answered,

    /// <summary>
    /// The device refused in a signed response (no write access, or outside the time window). The command never takes effect.
    /// </summary>
    Refused,

    /// <summary>No answer: the command may still take effect.</summary>
    Unanswered,

    /// <summary>The command was never sent (no route, or no stamp).</summary>
    NotSent,
}

/// <summary>Whether fencing would work.</summary>
/// <param name="Ready">Fencing would work.</param>
/// <param name="Detail">Why, or why not.</param>
/// <param name="RoundTrip">How long a reading or a command takes.</param>
/// <param name="Wrong">Positively wrong: the plug is another host's. Fencing is then disarmed, not only unproven.</param>
public sealed record ProtectionCheck(bool Ready, string Detail, TimeSpan RoundTrip, bool Wrong = false)
{
    /// <summary>
    /// The plug's power state, if the caller is to compare it with whether the host sends heartbeats. Null if the check failed
    /// earlier, or if the device identified the host by its network addresses and does not report "off".
    /// </summary>
    public Power? Shown { get; init; }

    /// <summary>The device has shown the host's own UUID, serial number or network address, so the plug cannot be another host's.</summary>
    public bool IdentifiesHost { get; init; }

    /// <summary>The device's GUID if it is no member's UUID, or <see cref="Bmcs.NoGuid"/>. The plug then needs a drill.</summary>
    public string? ForeignGuid { get; init; }

    /// <summary>A setting that should be changed although fencing works, with its remedy; null = none.</summary>
    public string? Warning { get; init; }

    /// <summary>Because of the <see cref="Warning"/>, fencing is not armed. If it is armed already, it stays so.</summary>
    public bool PreventsArming { get; init; }
}

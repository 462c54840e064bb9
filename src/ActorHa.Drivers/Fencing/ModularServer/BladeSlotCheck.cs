using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.Snmp;
using ActorHa.Snmp.Security;

namespace ActorHa.Drivers.Fencing.ModularServer;

/// <summary>
/// Proves that a slot is the host's, before fencing is armed: a wrong slot would kill the survivor. The chassis knows no
/// host names, but it knows the network addresses in each slot (bladeNicTable).
/// </summary>
internal sealed class BladeSlotCheck(
    ModularServerChassis chassis, int slot, Func<TimeSpan, CancellationToken, Task<(PowerReading Reading, TimeSpan RoundTrip)>> readAsync)
{
    /// <summary>Rows of the NIC table that are read at most: six slots hold far fewer.</summary>
    private const int MaxNics = 128;

    /// <summary>
    /// The requests after the reading get this many timeouts. The chassis has just answered, but it serves all members one after the other.
    /// </summary>
    private const int TimeoutsOfARequest = 4;

    private readonly SnmpWriteAccessCheck _writeCheck = new(chassis, slot);
    private EngineMoment? _lastClock;
    private int _clockSetbacks;

    public async Task<ProtectionCheck> RunAsync(IReadOnlyList<string> hostMacs, bool mayWrite, TimeSpan timeout, CancellationToken cancel)
    {
        var (reading, roundTrip) = await readAsync(timeout, cancel);
        ProtectionCheck Not(string why) => new(false, why, roundTrip);
        var requestTimeout = timeout * TimeoutsOfARequest;

        if (reading.Power == Power.Unknown) return Not($"the power of slot {slot} cannot be read: {reading.Detail}");
        // Check an empty slot too. If the host is in another slot, a blade that is inserted here later would report power off for it.
        var empty = reading.Power == Power.Absent ? $"slot {slot} is empty ({reading.Detail})" : null;

        var (rows, fault) = await chassis.Manager.WalkRowByRowAsync(ModularServerMib.Nics, MaxNics, requestTimeout, cancel);
        FenceDeviceTrace.Snmp(rows);
        if (fault is not null) return Not(empty ?? $"the network addresses cannot be read: {ModularServerMib.Why(fault)}");
        if (rows.FirstOrDefault(row => ModularServerMib.Nic(row) is null) is { } odd)
            return Not(empty ?? $"a network address cannot be read: {odd.Name}");
        var nics = rows.Select(row => ModularServerMib.Nic(row)!.Value)
            .Where(nic => empty is null || nic.Slot != slot).ToLookup(nic => nic.Slot, nic => nic.Mac);
        if (Mapping(hostMacs, nics, slot) is { } mapping)
            return Not(empty is null ? mapping.Why : mapping.Wrong ? $"{empty}; {mapping.Why}" : empty) with { Wrong = mapping.Wrong };

        var (may, said) = mayWrite
            ? await _writeCheck.RunAsync(requestTimeout, cancel)
            : (SnmpWriteAccess.NotKnown, "whether the user may write is not checked in observe mode");
        if (may == SnmpWriteAccess.No) return Not(said);
        if (Changed() is { } changed) return Not(changed);
        string[] notes = [.. said.Length > 0 ? new[] { said } : [], .. Notes()];
        var detail = string.Join("; ", [$"{reading.Detail}; slot {slot} has the host's network addresses", .. notes]);
        Power? shown = reading.Power == Power.Off ? Power.Off : null;
        return new ProtectionCheck(true, detail, roundTrip) { IdentifiesHost = true, Shown = shown };
    }

    /// <summary>
    /// Reports a changed engine ID, or a clock that went back, since the previous check. That fails one check, so that an operator notices.
    /// The next check verifies everything again, and accepts the new values.
    /// </summary>
    private string? Changed()
    {
        var (before, now, backBefore) = (_lastClock, chassis.Manager.Now, _clockSetbacks);
        (_lastClock, _clockSetbacks) = (now, chassis.ClockWentBack);
        if (before is not null && now is not null && !before.Engine.Equals(now.Engine))
            return $"the chassis' engine id has changed from {before.Engine} to {now.Engine}: "
                + "has its management module been replaced or reset?";
        return _clockSetbacks > backBefore
            ? $"the chassis' clock went back ({before?.ToString() ?? "not heard before"}, now {now}): "
                + "it does not keep its SNMP boot counter, so a captured command could be replayed"
            : null;
    }

    private IEnumerable<string> Notes()
    {
        if (_clockSetbacks > 0)
            yield return $"warning: the chassis' clock went back {_clockSetbacks} times, it does not keep its SNMP boot counter";
        foreach (var weak in chassis.Options.Warnings) yield return $"warning: {weak}";
    }

    /// <summary>
    /// Why the slot is not proven to be the host's; null if it is. <c>Wrong</c> means that it is proven not to be. That includes a slot
    /// without addresses when the host is in another: a blade that was never on would report power off for the running host.
    /// </summary>
    private static (string Why, bool Wrong)? Mapping(IReadOnlyList<string> hostMacs, ILookup<int, string> nics, int slot)
    {
        var own = hostMacs.ToHashSet(StringComparer.OrdinalIgnoreCase);
        if (own.Count == 0) return ("the host has named no network addresses", false);
        var others = nics.Where(at => at.Key != slot && at.Any(own.Contains)).Select(at => at.Key).Order().ToArray();
        if (others.Length > 0)
        {
            var here = nics[slot].Any(own.Contains) ? "not only" : "not";
            return ($"wrong slot: the host's network addresses are in slot {string.Join(" and ", others)}, {here} in {slot}", true);
        }
        if (!nics.Contains(slot))
            return ($"the chassis shows no network addresses in slot {slot} (has the blade been on since it was inserted?)", false);
        return nics[slot].Any(own.Contains)
            ? null
            : ($"slot {slot} has none of the host's network addresses: {string.Join(", ", nics[slot])}, "
                + $"the host has {string.Join(", ", own.Order())}", true);
    }
}

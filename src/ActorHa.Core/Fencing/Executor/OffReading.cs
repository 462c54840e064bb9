namespace ActorHa.Core;

/// <summary>The first of a proof's two "off" readings, with the times of its request and its answer.</summary>
internal sealed record OffReading(Instant Asked, Instant Ended, PowerReading Reading)
{
    /// <summary>The proof that it makes with a second reading, which has just been answered.</summary>
    public Proof ToProof(PowerReading second, FenceOrder order, PowerCommandLog commands, Instant now) => new(
        Proof.Device,
        [
            $"request {order.Request}, power-off entry {order.Switch}, {commands.Count} power command(s)",
            $"off: {Reading.Detail} [{Reading.Source}]",
            $"off again after {(now - Ended).TotalMilliseconds:0} ms: {second.Detail} [{second.Source}]",
        ],
        Delay(order, commands));

    /// <summary>See <see cref="Proof.Visible"/>.</summary>
    private TimeSpan? Delay(FenceOrder order, PowerCommandLog commands)
    {
        if (order.FollowsAnAttempt) return null;
        if (commands.TookEffectAfter is { } measured) return measured;
        // The failure detector may have requested this reading before the device answered the command.
        var isAfterOnlyCommand = commands.Count == 1 && Asked >= commands.LastBegan;
        return isAfterOnlyCommand ? TimeSpan.Zero : null;
    }
}

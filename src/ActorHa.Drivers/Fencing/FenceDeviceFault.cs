namespace ActorHa.Drivers.Fencing;

/// <summary>Why a fence device cannot be read.</summary>
/// <param name="Why">For the operator.</param>
/// <param name="MayBePassword">Whether a wrong user or password could have this effect.</param>
public sealed record FenceDeviceFault(string Why, bool MayBePassword);

using ActorHa.Core;
using ActorHa.Drivers.Fencing.Http;
using ActorHa.Ports;

namespace ActorHa.Drivers.Fencing;

/// <summary>Tries a device and its password without switching, and without knowing the host behind the plug.</summary>
public static class FenceProbe
{
    /// <summary>Why the plug cannot be read; null if it can.</summary>
    public static async Task<string?> WhyNoAnswerAsync(IFenceDevice device, TimeSpan timeout, CancellationToken cancel)
    {
        if (device is HttpFenceDevice http) return await http.WhyNoAnswerAsync(timeout, cancel);
        return await device.ReadAsync(timeout, cancel) is { Power: Power.Unknown } reading ? reading.Detail : null;
    }
}

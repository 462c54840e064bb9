using ActorHa.Core;
using ActorHa.Drivers.Hypervisors;
using ActorHa.Ports;

namespace ActorHa.Drivers.Tests.Backends;

/// <summary>Waits for what a host lists. Its list also has the guests of other tests on this machine.</summary>
internal static class Inventories
{
    /// <summary>The guest with this id, or null for none, once that is as expected.</summary>
    public static async Task<HostGuest?> GuestAsync(this HostHypervisor agent, string id, Func<HostGuest?, bool> isExpected) =>
        (await agent.GuestsAsync(guests => isExpected(guests.SingleOrDefault(g => g.Id == id)))).SingleOrDefault(g => g.Id == id);

    /// <summary>All guests, once they are as expected.</summary>
    public static async Task<IReadOnlyList<HostGuest>> GuestsAsync(
        this HostHypervisor agent, Func<IReadOnlyList<HostGuest>, bool> isExpected)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        for (; ; await Task.Delay(50, timeout.Token))
            if ((await agent.SearchAsync(timeout.Token)).Guests is { } guests && isExpected(guests)) return guests;
    }
}

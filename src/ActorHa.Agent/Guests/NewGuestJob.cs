using ActorHa.Agent.Quorum;
using ActorHa.Core;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Guests;

/// <summary>Adds this host's guests that are tagged, or that the policy <c>new-guests</c> protects.</summary>
/// <param name="known">Returns the decision loop's state.</param>
/// <param name="add">Adds the guests with these keys in this operator's name; returns why it failed, or null.</param>
/// <param name="time">The clock.</param>
/// <param name="log">Log.</param>
public sealed partial class NewGuestJob(
    Func<DecisionSnapshot?> known, Func<IReadOnlyList<string>, string, CancellationToken, Task<string?>> add, TimeProvider time,
    ILogger log)
{
    /// <summary>Limits the memory and the time that one import takes.</summary>
    private const int MaxAtOnce = 100;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    /// <summary>A guest is locked while it is being created or cloned, which takes from seconds to an hour.</summary>
    private static readonly TimeSpan FirstRetry = TimeSpan.FromSeconds(10), MaxRetry = TimeSpan.FromMinutes(5);

    private Dictionary<HostGuest, (long At, TimeSpan Wait)> _tried = [];

    /// <summary>Runs until it is stopped.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        try
        {
            while (true)
            {
                await Task.Delay(Pause, time, stop);
                await TryAsync(stop);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The next agent finds the same guests.
        }
    }

    /// <summary>Adds the guests that are due. One that has changed since its last try is due at once.</summary>
    public async Task TryAsync(CancellationToken stop)
    {
        if (known() is not { View.Quorate: true } now) return;
        var wanted = HostInventory.Unmanaged(now.State, now.View.Self).Where(guest => NewGuests.IsToAdd(now.State.Config, guest)).ToList();
        _tried = wanted.Where(_tried.ContainsKey).ToDictionary(guest => guest, guest => _tried[guest]);
        var due = wanted.Where(guest => !_tried.TryGetValue(guest, out var last) || time.GetElapsedTime(last.At) >= last.Wait);
        foreach (var guests in due.Take(MaxAtOnce).GroupBy(guest => guest.IsTagged ? "the tag actorha" : "the policy new-guests").ToList())
        {
            if (await add([.. guests.Select(NewGuests.IgnoreEntry)], guests.Key, stop) is { } why) NotAdded(log, why);
            foreach (var guest in guests)
            {
                var wait = _tried.TryGetValue(guest, out var last) ? last.Wait * 2 : FirstRetry;
                _tried[guest] = (time.GetTimestamp(), wait < MaxRetry ? wait : MaxRetry);
            }
        }
    }

    [LoggerMessage(930, LogLevel.Warning, "A new guest was not added: {Why}")]
    private static partial void NotAdded(ILogger log, string why);
}

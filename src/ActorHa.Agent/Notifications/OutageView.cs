using ActorHa.Core;

namespace ActorHa.Agent.Notifications;

/// <summary>What a member knows of outages beyond the journal.</summary>
/// <param name="Down">The guests that are down.</param>
/// <param name="IsHeard">Whether another host's heartbeats arrive.</param>
/// <param name="WasNotified">Whether any member has queued the notification with this key.</param>
public sealed record OutageView(IReadOnlyList<GuestAnswer> Down, Func<MemberName, bool> IsHeard, Func<string, bool> WasNotified)
{
    private readonly HashSet<VmName> _down = [.. Down.Select(guest => guest.Vm)];

    /// <summary>Whether any member has reported guests as down since this one's state last changed.</summary>
    public Func<VmName, bool> WasToldOf { get; init; } = _ => false;

    /// <summary>The guests that need a person.</summary>
    public IEnumerable<GuestAnswer> Stuck => Down.Where(guest => guest.NeedsPerson);

    /// <summary>Whether it is one of <see cref="Down"/>.</summary>
    public bool IsDown(VmName vm) => _down.Contains(vm);
}

using ActorHa.Ports.Api;

namespace ActorHa.Dashboard.Pages;

/// <summary>A guest in the overview's table.</summary>
/// <param name="Guest">The guest as <c>actorha vm list</c> shows it.</param>
/// <param name="Vm">Its status; null for an unmanaged guest.</param>
internal sealed record GuestRow(ListedGuestDto Guest, VmDto? Vm)
{
    /// <summary>The guest's name in the address of its page.</summary>
    public string Id => Guest.Managed ? Guest.Name : Guest.Id;

    /// <summary>Its host does not respond, so an unmanaged guest's last known state may be out of date.</summary>
    public bool IsHostSilent { get; init; }

    public StatusLabel State => (Vm, Guest.Running) switch
    {
        ({ } vm, _) => PageText.LabelOf(vm),
        (_, true) => new(IsHostSilent ? "unknown" : "running", StatusTone.Idle),
        _ => new("stopped", StatusTone.Idle),
    };

    public StatusLabel Protection => new(Guest.ProtectionName, Guest.Protection switch
    {
        GuestProtection.Protected => StatusTone.Good,
        GuestProtection.Ignored => StatusTone.Idle,
        _ => StatusTone.Warn,
    });

    /// <summary>The words by which the filter finds the guest.</summary>
    public string Words => $"{Guest.Name} {Guest.Alias} {Guest.Id} {Guest.Host} {State.Text} {Protection.Text}";

    /// <summary>All guests, those in trouble first.</summary>
    public static List<GuestRow> AllOf(DashboardSnapshot picture)
    {
        var vms = picture.Status.Vms.ToDictionary(vm => vm.Name);
        var silent = picture.Status.Members.Where(member => member.Verdict is "silent" or "powered-off").Select(member => member.Name);
        var rows = picture.Guests.Select(guest =>
            new GuestRow(guest, guest.Managed ? vms.GetValueOrDefault(guest.Name) : null) { IsHostSilent = silent.Contains(guest.Host) });
        return [.. rows.OrderBy(row => row.State.Tone != StatusTone.Bad).ThenBy(row => row.Protection.Tone)];
    }

    /// <summary>Why the guest is in its state, or unprotected. Empty where the headline says that for all.</summary>
    public string Note(DashboardSnapshot picture)
    {
        if (Guest.Managed && picture.Status.Observing) return "";
        if (Vm is { IsLost: true }) return (Vm with { Reason = "" }).Outlook;
        var isUnusual = State.Tone is StatusTone.Bad or StatusTone.Warn;
        return isUnusual || Guest.Reason.Length == 0 ? Vm?.Outlook ?? "" : Guest.Explanation;
    }
}

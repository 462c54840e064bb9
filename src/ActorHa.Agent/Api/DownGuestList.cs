using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Api;

/// <summary>The words of a headline for the guests that are down. <see cref="GuestAnswers"/> says which those are.</summary>
internal sealed class DownGuestList
{
    /// <summary>The table of guests has the others.</summary>
    private const int MaxReasons = 3;

    private readonly List<(GuestAnswer Answer, VmDto Vm)> _down;

    /// <param name="answers">The answer for each guest.</param>
    /// <param name="vms">The same guests, in the same order.</param>
    public DownGuestList(IEnumerable<GuestAnswer> answers, IEnumerable<VmDto> vms) =>
        _down = [.. answers.Zip(vms, (answer, vm) => (answer, vm)).Where(guest => guest.answer.IsDown)];

    public bool IsEmpty => _down.Count == 0;

    public bool NeedsPerson => _down.Exists(guest => guest.Answer.NeedsPerson);

    public IEnumerable<VmDto> Vms => _down.Select(guest => guest.Vm);

    public IEnumerable<string> Names => Vms.Select(vm => vm.Name);

    /// <summary>The guests of a host that does not respond.</summary>
    public List<string> LostWith(MemberName host) =>
        [.. _down.Where(guest => guest.Answer.LostHost == host).Select(guest => guest.Vm.Name)];

    /// <summary>As in "mail is down, and blogs may be down"; null if it would name nobody.</summary>
    /// <param name="alsoDown">Unmanaged guests that are down.</param>
    /// <param name="alsoUncertain">The guests that may be down, while the journal has not been read.</param>
    public string? Headline(IEnumerable<string>? alsoDown = null, IEnumerable<string>? alsoUncertain = null)
    {
        var byDoubt = _down.ToLookup(guest => guest.Answer.IsUncertain, guest => guest.Vm.Name);
        List<string> certain = [.. byDoubt[false], .. alsoDown ?? []], uncertain = [.. byDoubt[true].Union(alsoUncertain ?? [])];
        List<string> parts = [];
        if (certain.Count > 0) parts.Add(GuestNames.With(certain, "is down", "are down"));
        if (uncertain.Count > 0) parts.Add($"{GuestNames.Short(uncertain)} may be down");
        return parts.Count == 0 ? null : string.Join(", and ", parts);
    }

    /// <summary>Why they are down, in a few sentences. A host that does not respond is explained by its own headline.</summary>
    public IEnumerable<string> Reasons() => _down.Where(guest => guest.Answer.LostHost is null)
        .OrderByDescending(guest => guest.Answer.NeedsPerson)
        .GroupBy(guest => (IsSentence: guest.Answer.Because.Length > 0, Text: ReasonOf(guest.Answer, guest.Vm)), guest => guest.Vm.Name)
        .Take(MaxReasons)
        .Select(same => same.Key.IsSentence ? $"{same.Key.Text}." : $"{UnprotectedGuests.List([.. same])}: {same.Key.Text}.");

    private static string ReasonOf(GuestAnswer answer, VmDto vm) =>
        Array.Find([Configuration.SecretOptions.WithoutDiskLogins(answer.Because), vm.Reason, vm.StateName], text => text.Length > 0)!
            .TrimEnd('.');
}

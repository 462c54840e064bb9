using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Hocon;
using ActorHa.Ports.Api;

namespace ActorHa.Import;

/// <summary>
/// Implements <c>actorha vm add</c>, for the command and for the agent. A guest that cannot be added is reported with the reason, and does
/// not hold up the others.
/// </summary>
internal sealed class AddGuestsOperation(IOperatorSession session)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250), AdoptedWithin = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan ProtectedWithin = TimeSpan.FromSeconds(5);

    /// <summary>A host lists its guests every 10 s.</summary>
    private static readonly TimeSpan ListedWithin = TimeSpan.FromSeconds(15);

    private readonly Dictionary<ListedGuestDto, List<string>> _warnings = [];
    private bool _hasRefused;

    /// <summary>Whether to ask for confirmation even if there are no warnings.</summary>
    public bool AlwaysAsks { get; init; }

    /// <summary>Adds the guests that these words name; without words, all that are not ignored.</summary>
    public async Task<ConfigChangeOutcome> RunAsync(IReadOnlyList<string> words)
    {
        if (words.Count > 0) await AwaitGuestsAsync(words);
        return await CurrentConfig.EditAsync(session, async current =>
        {
            var all = await session.GetGuestsAsync();
            var wanted = words.Count > 0
                ? GuestLookup.Named(all, words, managed: false)
                : [.. all.Where(guest => guest is { Managed: false, Protection: GuestProtection.Unprotected })];
            return await AddAsync(current, all, wanted, session.GetFilesAsync);
        });
    }

    /// <summary>Adds the wanted ones among all guests.</summary>
    public async Task<ConfigChangeOutcome> AddAsync(
        CurrentConfig current, IEnumerable<ListedGuestDto> all, List<ListedGuestDto> wanted,
        Func<ListedGuestDto, Task<GuestFilesDto>> files)
    {
        _warnings.Clear();
        _hasRefused = false;
        using var import = new GuestImport(current.Config);
        var taken = all.Where(guest => guest.Managed).DistinctBy(g => (g.Driver, g.Id)).ToDictionary(g => (g.Driver, g.Id), g => g.Name);
        foreach (var guest in wanted)
        {
            if (guest.Managed) session.Print($"{guest.Name} is managed already");
            else if (taken.TryGetValue((guest.Driver, guest.Id), out var other)) Refuse(guest, $"{other} has the same name or ID");
            else if (Check(import, guest, await files(guest))) taken[(guest.Driver, guest.Id)] = guest.Name;
        }

        if (wanted.Count == 0) session.Print("every guest is managed or ignored already");
        var outcome = Plan(current, import) is var (text, names)
            ? await ApplyAsync(current, import, text, names)
            : ConfigChangeOutcome.Done;
        return outcome == ConfigChangeOutcome.Done && _hasRefused ? ConfigChangeOutcome.Refused : outcome;
    }

    /// <summary>Waits until the named guests are listed, or their time is up.</summary>
    private async Task AwaitGuestsAsync(IReadOnlyList<string> words)
    {
        for (var waited = TimeSpan.Zero; ; waited += Pause)
        {
            var all = await session.GetGuestsAsync();
            if (GuestLookup.Unknown(all, words) is not [var missing, ..] || waited >= ListedWithin) return;
            if (waited == TimeSpan.Zero)
                session.PrintError(PlainText.Of($"waiting up to {ListedWithin.TotalSeconds:0} s for a host to list {missing}"));
            await session.DelayAsync(Pause);
        }
    }

    private bool Check(GuestImport import, ListedGuestDto guest, GuestFilesDto files)
    {
        try
        {
            if (files.Obstacle is { } obstacle) Refuse(guest, obstacle);
            else _warnings[guest] = [.. import.Check(guest, files), .. files.Warnings ?? []];
        }
        catch (HoconException e)
        {
            Refuse(guest, e.Errors[0]);
        }
        return _warnings.ContainsKey(guest);
    }

    /// <summary>The new text, without the guests for which the configuration would be refused; null if none is left.</summary>
    private (string Text, Dictionary<ListedGuestDto, string> Names)? Plan(CurrentConfig current, GuestImport import)
    {
        while (_warnings.Count > 0)
        {
            var (entries, names) = import.Entries([.. _warnings.Keys]);
            var text = ConfigEdits.AddVms(current.Text, entries);
            var ignored = current.Config.Ignored.Except(names.Keys.SelectMany(guest => new[] { guest.Key, $"{guest.Driver}/{guest.Id}" }));
            if (ignored.Count < current.Config.Ignored.Count) text = ConfigEdits.SetIgnored(text, ignored);
            var read = current.Read(text);
            var errors = read.Errors.Concat(read.Doubts.Faults).ToLookup(VmOf);
            if (!names.Values.Any(errors.Contains))
            {
                var doubts = read.Doubts.Warnings.ToLookup(VmOf);
                foreach (var (guest, name) in names) _warnings[guest].AddRange(doubts[name].Select(doubt => $"{name}: {Explain(doubt)}"));
                return (text, names);
            }
            foreach (var (guest, name) in names.Where(each => errors.Contains(each.Value))) Refuse(guest, errors[name].First());
        }
        return null;

        static string VmOf(HoconError error) => error.Key.Split('.') is ["cluster", "vms", var vm, ..] ? vm : "";
    }

    private async Task<ConfigChangeOutcome> ApplyAsync(
        CurrentConfig current, GuestImport import, string text, Dictionary<ListedGuestDto, string> names)
    {
        foreach (var (guest, name) in names) text = OfferReplica(text, guest, name, import.DraftOf(guest));
        var all = _warnings.Values.SelectMany(each => each).ToList();
        foreach (var warning in all) session.Print($"warning: {PlainText.Of(warning)}");
        var question = $"Add {UnprotectedGuests.List([.. names.Values])} to the cluster?";
        if ((all.Count > 0 || AlwaysAsks) && !session.Confirm(question)) return ConfigChangeOutcome.NotConfirmed;
        if (import.HasClearableMmp([.. names.Keys])) text = session.OfferClearMmp(text, current.Config);

        List<string> stopped = [.. names.Where(each => !each.Key.Running).Select(each => each.Value)];
        var outcome = await current.ReplaceAsync(text, command => command with { KeepStopped = stopped });
        if (outcome == ConfigChangeOutcome.Done) await ReportAsync(names.ToDictionary(each => each.Value, each => each.Key));
        return outcome;
    }

    /// <summary>The text with the keys by which a replicated guest fails over, if a person accepts that loss.</summary>
    private string OfferReplica(string text, ListedGuestDto guest, string name, VmDraft draft)
    {
        if (draft.Proposal is not { } warning) return text;
        var keys = draft.Proposals.ToDictionary();
        var wait = Hocon.Units.Print(Core.SiteDefaults.WaitForHost);
        var question = $"Let {name} lose up to {keys["max-data-loss"]} of writes if its host is not back within {wait}?";
        if (!session.AcceptsLoss(question)) return text;

        _warnings[guest].Remove(warning);
        return keys.Aggregate(text, (edited, key) => ConfigEdits.SetVmKey(edited, name, key.Key, key.Value));
    }

    /// <summary>Prints the outcome for each added guest, once the hosts have looked for it and its memory is known.</summary>
    private async Task ReportAsync(Dictionary<string, ListedGuestDto> added)
    {
        for (var waited = TimeSpan.Zero; waited < AdoptedWithin; waited += Pause)
        {
            var status = await session.GetStatusAsync();
            var found = status.Vms.Where(vm => added.TryGetValue(vm.Name, out var was) && (!was.Running || vm.Host is not null));
            if (found.Count(vm => vm.MemoryMb > 0) == added.Count) break;
            await session.DelayAsync(Pause);
        }
        foreach (var guest in await AwaitProtectionAsync(added.ContainsKey))
        {
            var outcome = guest switch
            {
                { Protection: GuestProtection.Protected, Running: true } => $"is protected, and keeps running on {guest.Host}",
                { Protection: GuestProtection.Protected } => $"is managed, and stays stopped until actorha vm start {guest.Name}",
                _ => $"is managed, but not protected: {guest.Reason}",
            };
            var before = added[guest.Name].Name == guest.Name ? "" : $" ({added[guest.Name].Name} in {guest.Driver})";
            session.Print(PlainText.Of($"{guest.Name}{before} {outcome}"));
        }
    }

    /// <summary>Lists the added guests. Their own host may adopt them a moment before the others are ready to take them over.</summary>
    private async Task<List<ListedGuestDto>> AwaitProtectionAsync(Func<string, bool> isAdded)
    {
        var limit = (await session.GetStatusAsync()).Observing ? TimeSpan.Zero : ProtectedWithin;
        for (var waited = TimeSpan.Zero; ; waited += Pause)
        {
            var guests = (await session.GetGuestsAsync()).Where(guest => guest.Managed && isAdded(guest.Name)).ToList();
            var anyUnprotected = guests.Any(guest => guest.Protection == GuestProtection.Unprotected);
            if (!anyUnprotected || waited >= limit) return guests;
            await session.DelayAsync(Pause);
        }
    }

    /// <summary>Describes an error without its position, which refers to a generated text that the operator has not seen.</summary>
    private static string Explain(HoconError error) =>
        $"found {error.Found}, expected {error.Expected}{(error.Why.Length > 0 ? $" ({error.Why})" : "")}";

    private void Refuse(ListedGuestDto guest, HoconError error) => Refuse(guest, Explain(error));

    private void Refuse(ListedGuestDto guest, string why)
    {
        _hasRefused = true;
        _warnings.Remove(guest);
        session.PrintError(PlainText.Of($"{UnprotectedGuests.NameOf(guest.Name, guest.Id)} is not added: {why}"));
    }
}

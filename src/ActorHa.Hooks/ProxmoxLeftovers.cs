using ActorHa.Configuration.Proxmox;

namespace ActorHa.Hooks;

/// <summary>
/// Finds the guests that keep ActorHa's settings after all hosts have given theirs back. Only a guest's own node can change them, and a
/// node that is no host has no agent. A template keeps the tag of the guest that it was made from.
/// </summary>
public sealed class ProxmoxLeftovers(LocalMachine host)
{
    private const string Tag = "actorha";

    /// <summary>One sentence for each such guest, with the command that gives it back.</summary>
    /// <exception cref="IOException">The cluster's files cannot be read.</exception>
    public IReadOnlyList<string> Find() => [.. new ProxmoxGuests(host.At("/etc/pve")).OfAllNodes().Select(Describe).OfType<string>()];

    private string? Describe(ProxmoxGuest guest)
    {
        var isTemplate = guest.Settings.GetValueOrDefault("template") == "1";
        var tags = ProxmoxValue.List(guest.Settings.GetValueOrDefault("tags", ""));
        string[] ownTags = [.. tags.Where(tag => !tag.Equals(Tag, StringComparison.OrdinalIgnoreCase))];
        // On any other guest, a tag without a note is a person's request to protect it.
        var hasTag = ownTags.Length < tags.Length && (isTemplate || NoteOf("tags", guest, identityLine: 0) is not null);
        var hasHook = ProxmoxHookscripts.IsOurs(guest.Settings.GetValueOrDefault("hookscript"));
        if (!hasTag && !hasHook) return null;

        List<(string Key, string Original)> settings = [];
        if (hasHook) settings.Add(("hookscript", NoteOf("hookscripts", guest, identityLine: 2)?[0] ?? ""));
        if (hasTag) settings.Add(("tags", string.Join(',', ownTags)));
        if (NoteOf("onboot", guest, identityLine: 1) is not null) settings.Add(("onboot", "1"));
        var what = $"the {(isTemplate ? "template" : guest.Kind.Noun)} {guest.Id} on {guest.Node}";
        var keys = string.Join(", ", settings.Select(setting => setting.Key));
        return $"{what} keeps settings of ActorHa ({keys}). Run there: {guest.Kind.Program} set {guest.Id}{OptionsFor(settings)}";
    }

    private static string OptionsFor(List<(string Key, string Original)> settings)
    {
        var byEmptiness = settings.ToLookup(setting => setting.Original.Length == 0);
        var changed = string.Concat(byEmptiness[false].Select(setting => $" --{setting.Key} {HookScript.Quoted(setting.Original)}"));
        var deleted = string.Join(',', byEmptiness[true].Select(setting => setting.Key));
        return deleted.Length == 0 ? changed : $"{changed} --delete {deleted}";
    }

    /// <summary>The lines of a guest's note; null if there is none, or if it is about an earlier guest with this ID.</summary>
    private string[]? NoteOf(string folder, ProxmoxGuest guest, int identityLine)
    {
        var note = HookFileAccess.Read(host.At($"/etc/pve/actorha/{folder}/{guest.Id}"))?.Split('\n');
        var identity = ProxmoxGuestIdentity.Of(guest.Settings.GetValueOrDefault);
        return ProxmoxGuestIdentity.Differ(note?.ElementAtOrDefault(identityLine), identity) ? null : note;
    }
}

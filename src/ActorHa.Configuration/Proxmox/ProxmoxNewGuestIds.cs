using System.Globalization;

namespace ActorHa.Configuration.Proxmox;

/// <summary>The IDs that Proxmox VE allows for a new guest (<c>assert_id_satisfies_next_id_settings</c> in GuestID.pm).</summary>
/// <param name="datacenter">The text of <c>datacenter.cfg</c>.</param>
/// <param name="used">The text of <c>virtual-guest/used-guest-ids</c>: one ID or range on each line.</param>
public sealed class ProxmoxNewGuestIds(string datacenter, string used)
{
    private const int DefaultLower = 100, DefaultUpper = 1_000_000;

    private readonly ProxmoxValue _options =
        new(datacenter.Split('\n').Select(line => line.Split(':', 2)).LastOrDefault(parts => parts is ["next-id", _])?[1] ?? "");

    /// <summary>
    /// The wanted ID, unless the option <c>next-id</c> is enforced. Then it is the highest allowed one that no guest has, because Proxmox
    /// VE proposes that one last. Null = none is left.
    /// </summary>
    /// <param name="wanted">The ID to take if nothing is enforced.</param>
    /// <param name="isTaken">Whether a guest has an ID.</param>
    public int? Choose(int wanted, Func<int, bool> isTaken)
    {
        if (!_options.Is("enforce")) return wanted;
        var forbidden = _options.Is("unique") ? UsedRanges() : [];
        // The upper boundary itself is not allowed.
        var (lowest, id) = (Number(_options["lower"]) ?? DefaultLower, (Number(_options["upper"]) ?? DefaultUpper) - 1);
        while (id >= lowest)
        {
            var range = forbidden.FindIndex(each => each.First <= id && id <= each.Last);
            if (range < 0 && !isTaken(id)) return id;
            id = (range < 0 ? id : forbidden[range].First) - 1;
        }

        return null;
    }

    private static int? Number(string? text) => int.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;

    private List<(int First, int Last)> UsedRanges() =>
    [
        .. from ends in used.Split('\n').Select(line => line.Split('-'))
        let first = Number(ends[0])
        let last = Number(ends[^1])
        where first is not null && last is not null
        select (first.Value, last.Value),
    ];
}

using System.Globalization;

namespace ActorHa.Drivers.Storage.Drbd;

/// <summary>DRBD 9's own quorum, counted as <c>calc_quorum</c> in its drbd_state.c does.</summary>
/// <param name="Needed">So many nodes with a copy must be connected.</param>
/// <param name="Resource">The resource.</param>
internal sealed record DrbdQuorum(int Needed, DrbdStatus Resource)
{
    /// <summary>Null if the setting does not keep two copies from being written apart.</summary>
    public static DrbdQuorum? Of(string? setting, DrbdStatus resource)
    {
        var needed = setting switch
        {
            "majority" => resource.Copies / 2 + 1,
            "all" => resource.Copies,
            _ => int.TryParse(setting, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0,
        };
        return needed * 2 > resource.Copies ? new(needed, resource) : null;
    }

    /// <summary>Why this host could not write after the death of another with a copy, as the end of "… lacks"; null = it could.</summary>
    public string? Lack
    {
        get
        {
            var (copy, left) = (Resource.Copy, Resource.Copies - 1);
            var isTieBroken = Resource.Clients > 0 && Resource.Copies % 2 == 0 && left == Needed - 1;
            if (left < Needed && !isTieBroken) return $"a tie-breaker for the DRBD resource {copy.Resource} (alone it has no quorum)";
            if (copy.IsPeerUpToDate && (copy.IsUpToDate || Resource.IsClient)) return null;
            return $"an up-to-date and connected copy of the DRBD resource {copy.Resource} (it is {copy.Detail})";
        }
    }
}

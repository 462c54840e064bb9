namespace ActorHa.Core;

/// <summary>
/// A stopped guest may be defined on two hosts when it is added, each with local disks or firmware state of its own. Nothing says where it
/// ran last, so a person chooses.
/// </summary>
internal static class TwiceDefinedVms
{
    /// <summary>The origin to record after this host has told of its own definition; null = the recorded one stays.</summary>
    public static VmOrigin? NextOrigin(ClusterState s, VmName vm, VmOrigin own)
    {
        if (s.Vm(vm).Origin is not { } known) return own;
        var isSecondHost = own.Host != known.Host && HasNeverRun(s, vm) && s.AllRunThisRelease();
        if (own.Autostart && !known.Autostart) return own with { AlsoOn = isSecondHost ? known.Host : null };
        return isSecondHost && known.AlsoOn is null ? known with { AlsoOn = own.Host } : null;
    }

    /// <summary>Why neither host's copy is known to be the newest; null = no choice is needed.</summary>
    public static string? WhyUnknown(ClusterState s, VmName vm, VmStorage used)
    {
        if (s.Vm(vm).Origin is not { AlsoOn: { } other } origin) return null;
        if (used.IsAccepted || !HasNeverRun(s, vm)) return null;
        var declared = s.Config.Vms.GetValueOrDefault(vm)?.SharedDevices ?? [];
        var doubts = used.Doubts.Concat(s.Vm(vm).Copies.Values.SelectMany(report => report.Doubts));
        if (doubts.FirstOrDefault(doubt => !declared.Contains(doubt.Name)) is not { } local) return null;
        return $"{local.Name} {local.Reason}, and {vm} was defined on both {origin.Host} and {other} "
            + $"(name the host on which it ran last: actorha vm start {vm} --use-copy-on HOST)";
    }

    private static bool HasNeverRun(ClusterState s, VmName vm) => s.Vm(vm).Epoch == Epoch.None && !Trial.Of(s).IsOwned(vm);
}

namespace ActorHa.Core;

/// <summary>
/// The one place that says whether a VM may start or move, for a purpose, on a host. Rules, commands and the hook ask here, and it
/// calls none of them.
/// </summary>
internal static class Eligibility
{
    /// <summary>The first obstacle; null = there is none.</summary>
    public static Obstacle? Of(Purpose purpose, in Question question)
    {
        var q = question with { Subject = purpose.Subject };
        foreach (var kind in purpose.Obstacles)
            if (Check(kind, q) is { } text) return new(kind, text, IsTemporary(kind, q));
        return null;
    }

    /// <summary>The same for a VM and a host.</summary>
    public static Obstacle? Of(Purpose purpose, ClusterState s, View? v, VmName vm, MemberName host = default) =>
        Of(purpose, new Question(s, v, vm, host));

    /// <summary>The same for a purpose that is about the host alone.</summary>
    public static Obstacle? OfHost(Purpose purpose, ClusterState s, View? v, MemberName host) => Of(purpose, s, v, default, host);

    /// <summary>Why the owner does not start a VM now; null = it may.</summary>
    public static Obstacle? OfStart(ClusterState s, View v, in SeenVm own, int startsUnderWay = 0) =>
        Of(Purpose.Start, new Question(s, v, own.Vm, v.Self) { Own = own, StartsUnderWay = startsUnderWay });

    /// <summary>Whether VMs may be moved to this host.</summary>
    public static bool IsOpen(ClusterState s, MemberName host) => OfHost(Purpose.ChosenTarget, s, null, host) is null;

    /// <summary>Placement tries hosts with a lower number first. A guest on a host in standby can at least be reached.</summary>
    public static int Reluctance(ClusterState s, MemberName host) => OfHost(Purpose.FirstChoice, s, null, host)?.Kind switch
    {
        null => 0,
        ObstacleKind.Standby => 1,
        _ => 2,
    };

    /// <summary>The hosts that may get VMs, as this member sees them.</summary>
    public static HashSet<MemberName> UsableHosts(ClusterState s, View v)
    {
        var usable = new HashSet<MemberName>();
        foreach (var (host, _) in s.Derived.Configured)
            if (OfHost(Purpose.Placement, s, v, host) is null) usable.Add(host);
        return usable;
    }

    private static string? Check(ObstacleKind kind, in Question q) => kind switch
    {
        < ObstacleKind.NotConfigured => HostEligibility.Check(kind, q),
        < ObstacleKind.LocalDisk => VmEligibility.Check(kind, q),
        _ => DiskAccess.Check(kind, q),
    };

    private static bool IsTemporary(ObstacleKind kind, in Question q) => kind switch
    {
        // A VM that was just stopped there is released within moments.
        ObstacleKind.OwnedElsewhere => !q.VmState.Active,
        // The hook lets every start pass once it has learned of it.
        ObstacleKind.Maintenance => q.Request is not null,
        ObstacleKind.Stray or ObstacleKind.Reported or ObstacleKind.Search or ObstacleKind.WatchdogUnarmed => true,
        ObstacleKind.Operation or ObstacleKind.Task or ObstacleKind.Migration => true,
        _ => false,
    };
}

/// <summary>What is asked about.</summary>
/// <param name="State">The committed state.</param>
/// <param name="View">The asking member's view; null for a purpose that the journal alone decides.</param>
/// <param name="Vm">The VM; default for a purpose that is about a host alone.</param>
/// <param name="Host">The host; default for a purpose that is about a VM alone.</param>
internal readonly record struct Question(ClusterState State, View? View, VmName Vm, MemberName Host)
{
    /// <summary>For the owner's start: what it sees of the VM.</summary>
    public SeenVm Own { get; init; }

    /// <summary>For the owner's start: its other starts that count against <see cref="Policies.StartsAtOnce"/>.</summary>
    public int StartsUnderWay { get; init; }

    /// <summary>The hook's request, if the hook asks.</summary>
    public RequestStart? Request { get; init; }

    /// <summary>The disks of a process that others start; null = not known.</summary>
    public DiskSet? Disks { get; init; }

    /// <summary>See <see cref="Purpose.Subject"/>.</summary>
    public Subject Subject { get; init; }

    public VmState VmState { get; } = Vm == default ? VmState.New : State.Vm(Vm);

    public VmConfig Config => State.Config.Vms[Vm];

    /// <summary>A sentence about the VM; null if there is nothing to say.</summary>
    public string? Say(string? predicate) => predicate is null ? null : Subject switch
    {
        Subject.It => $"it {predicate}",
        Subject.Name => $"{Vm} {predicate}",
        _ => predicate,
    };
}

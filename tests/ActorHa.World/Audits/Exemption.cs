using System.Runtime.CompilerServices;

namespace ActorHa.World;

/// <summary>
/// A case that a check accepts although its guarantee would forbid it. Each is described once, under its name, at its <see cref="Link"/>.
/// </summary>
public sealed class Exemption
{
    private const string People = "what-people-do";
    private const string Unseen = "what-no-agent-has-seen";
    private const string Restore = "after-a-restore";
    private const string Power = "power-and-watchdogs";
    private const string Stops = "guests-that-are-stopped";
    private const string Placement = "placement-and-recovery";

    private static readonly List<Exemption> Declared = [];

    private Exemption(string section, [CallerMemberName] string name = "")
    {
        (Name, Link) = (name, $"tests/ActorHa.Simulation/README.md#{section}");
        Declared.Add(this);
    }

    public static Exemption StartedPastTheHook { get; } = new(People);
    public static Exemption WronglyConfirmedOff { get; } = new(People);
    public static Exemption PlainQemuRanBefore { get; } = new(People);
    public static Exemption DiskUnderTwoNames { get; } = new(People);
    public static Exemption OldDiskRunByPeople { get; } = new(People);
    public static Exemption ReplicatedByPeople { get; } = new(People);
    public static Exemption UnvouchedCopyChosen { get; } = new(People);
    public static Exemption FailoverByHand { get; } = new(People);
    public static Exemption ForcedPowerOff { get; } = new(People);
    public static Exemption PlacedByPeople { get; } = new(People);

    public static Exemption GuestNotYetSeen { get; } = new(Unseen);
    public static Exemption DepartureNotSeen { get; } = new(Unseen);
    public static Exemption NewVmOnUnreadableHost { get; } = new(Unseen);
    public static Exemption FailoverWithoutSearch { get; } = new(Unseen);
    public static Exemption DiskChangeNotSeen { get; } = new(Unseen);
    public static Exemption WritesNotYetSeen { get; } = new(Unseen);
    public static Exemption SendersClockAhead { get; } = new(Unseen);
    public static Exemption ObserveModeNotYetRead { get; } = new(Unseen);

    public static Exemption LostEntries { get; } = new(Restore);
    public static Exemption UnreportedAfterRestore { get; } = new(Restore);
    public static Exemption StalledSinceRestore { get; } = new(Restore);
    public static Exemption PowerOffAfterRestore { get; } = new(Restore);
    public static Exemption PausedAtRestore { get; } = new(Restore);
    public static Exemption TakeoverLostInRestore { get; } = new(Restore);
    public static Exemption ObserveModeAfterRestore { get; } = new(Restore);

    public static Exemption ContainerInMaintenance { get; } = new(Power);
    public static Exemption HostCouldNotAnswer { get; } = new(Power);
    public static Exemption BackWithoutAgent { get; } = new(Power);
    public static Exemption RepeatedPowerOff { get; } = new(Power);
    public static Exemption PowerOffBeforeAdmission { get; } = new(Power);
    public static Exemption CutAsItStarted { get; } = new(Power);
    public static Exemption StalledFence { get; } = new(Power);
    public static Exemption WatchdogStillArmed { get; } = new(Power);
    public static Exemption FenceCommittedLate { get; } = new(Power);
    public static Exemption RecoveryNotReported { get; } = new(Power);

    public static Exemption CopyOfUnclearOrigin { get; } = new(Stops);
    public static Exemption CopyIsSecondWriter { get; } = new(Stops);
    public static Exemption CopyMayNotBeAlone { get; } = new(Stops);
    public static Exemption Preempted { get; } = new(Stops);
    public static Exemption CopyAnswersProbes { get; } = new(Stops);
    public static Exemption TaskBetweenScans { get; } = new(Stops);
    public static Exemption LostBridge { get; } = new(Stops);
    public static Exemption StalledStorage { get; } = new(Stops);

    public static Exemption ReturnToFullHost { get; } = new(Placement);
    public static Exemption NoMemoryReserved { get; } = new(Placement);
    public static Exemption RetryWaits { get; } = new(Placement);
    public static Exemption DataOnLostHost { get; } = new(Placement);
    public static Exemption CopyAwaitsLostHost { get; } = new(Placement);
    public static Exemption JobToAbsentHost { get; } = new(Placement);
    public static Exemption AnotherReplica { get; } = new(Placement);
    public static Exemption StaysOnIsolatedHost { get; } = new(Placement);
    public static Exemption DisturbedAgain { get; } = new(Placement);
    public static Exemption NotAtRest { get; } = new(Placement);
    public static Exemption RepeatedCommand { get; } = new(Placement);
    public static Exemption GroupSplitByFailedMove { get; } = new(Placement);
    public static Exemption FailbackAfterFailedStart { get; } = new(Placement);

    /// <summary>All of them, in the manual's order.</summary>
    public static IReadOnlyList<Exemption> All => Declared;

    /// <summary>Its name in the manual and in a run's report.</summary>
    public string Name { get; }

    /// <summary>The section of the manual that states its limit.</summary>
    public string Link { get; }
}

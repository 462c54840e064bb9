using ActorHa.Simulation.Reference;
using ActorHa.World;

namespace ActorHa.Simulation.Tests;

/// <summary>
/// Each exemption has a story that needs it. Other tests play all scenarios and directed stories with their exemptions, and expect no
/// finding.
/// </summary>
public sealed class ExemptionStoryTests
{
    /// <summary>The name of a directed story, or of a story's file.</summary>
    private static readonly Dictionary<Exemption, string> Stories = new()
    {
        [Exemption.StartedPastTheHook] = "started by hand",
        [Exemption.WronglyConfirmedOff] = "confirmed by a person, wrongly",
        [Exemption.PlainQemuRanBefore] = "a running guest is added as a plain QEMU VM",
        [Exemption.DiskUnderTwoNames] = "a person starts a VM on a second name of another VM's disk",
        [Exemption.OldDiskRunByPeople] = "under maintenance people run a guest on the disk that it had left",
        [Exemption.UnvouchedCopyChosen] = "unvouched-volumes-are-chosen",
        [Exemption.ReplicatedByPeople] = "a-job-overwrites-in-observe-mode",
        [Exemption.FailoverByHand] = "nothing-is-held-in-observe-mode",
        [Exemption.ForcedPowerOff] = "a host is powered off by force under an unmanaged guest",
        [Exemption.PlacedByPeople] = "a strict rule is added that running VMs break",
        [Exemption.GuestNotYetSeen] = "a VM restarts just after a clone has been started on its disk",
        [Exemption.DepartureNotSeen] = "a VM leaves the cluster, and its host reboots before that is recorded",
        [Exemption.NewVmOnUnreadableHost] = "a VM is added that runs on a fenced host whose power cannot be read",
        [Exemption.FailoverWithoutSearch] = "a plain QEMU VM is migrated by hand, and its source is lost",
        [Exemption.DiskChangeNotSeen] = "a VM changes to another disk just as its host is lost",
        [Exemption.WritesNotYetSeen] = "people run a guest on another local disk while that host's agent is down",
        [Exemption.SendersClockAhead] = "a replica's sender has a clock that is ahead",
        [Exemption.ObserveModeNotYetRead] = "a stalled agent resumes a guest after observe mode has begun",
        [Exemption.LostEntries] = "a restore loses the fence that has used up a host's limit",
        [Exemption.UnreportedAfterRestore] = "a restore loses an exchange of disks, and one of the guests crashes",
        [Exemption.StalledSinceRestore] = "a stalled executor repeats a power-off command after a restore",
        [Exemption.PowerOffAfterRestore] = "restored and accepted, and a power-off command of before takes effect late",
        [Exemption.PausedAtRestore] = "a restore loses a failed migration, whose target still has the paused guest",
        [Exemption.TakeoverLostInRestore] = "a restore loses a takeover, and the record of the replicas",
        [Exemption.ObserveModeAfterRestore] = "a stalled executor repeats a power-off command after a restore to observe mode",
        [Exemption.ContainerInMaintenance] = "a container reboots itself under maintenance",
        [Exemption.HostCouldNotAnswer] = "isolated",
        [Exemption.BackWithoutAgent] = "a hung host wakes without its agent while power-off commands are ignored",
        [Exemption.RepeatedPowerOff] = "power-off commands ignored, and it is heard between two false offs",
        [Exemption.PowerOffBeforeAdmission] = "a late power-off command and a host that reboots",
        [Exemption.CutAsItStarted] = "host-is-cut-as-it-starts",
        [Exemption.StalledFence] = "dead-bmc-and-a-further-host",
        [Exemption.WatchdogStillArmed] = "a host hangs just before maintenance, with its watchdog armed",
        [Exemption.FenceCommittedLate] = "a fence for isolation is committed after the other host has lost its storage",
        [Exemption.RecoveryNotReported] = "an isolated host gets its link back while the executor of its fence is stalled",
        [Exemption.CopyOfUnclearOrigin] = "a new VM is stopped, and started by hand before its host has reported",
        [Exemption.CopyIsSecondWriter] = "a stopped VM is started by hand on the disk of an unmanaged guest",
        [Exemption.CopyMayNotBeAlone] = "a VM that may have left the cluster is started by hand",
        [Exemption.Preempted] = "preemptible",
        [Exemption.CopyAnswersProbes] = "a second copy with a dead service answers the probes of a healthy guest",
        [Exemption.TaskBetweenScans] = "short tasks silence a guest between two scans",
        [Exemption.LostBridge] = "nobody reaches the only monitored guest of a host",
        [Exemption.StalledStorage] = "a guest's storage stalls, except while its host reads the disks",
        [Exemption.ReturnToFullHost] = "limits-above-the-host",
        [Exemption.NoMemoryReserved] = "a VM that is being retried loses its memory, because a rule keeps it from its host",
        [Exemption.RetryWaits] = "a VM loses its host, has failed on the second, and a rule keeps it from the third",
        [Exemption.DataOnLostHost] = "a host hangs that alone has the data of its VMs",
        [Exemption.CopyAwaitsLostHost] = "a VM without failover is started elsewhere under maintenance, and its own host is lost",
        [Exemption.JobToAbsentHost] = "a replicated VM fails over beside a host that has never joined",
        [Exemption.AnotherReplica] = "the replica that the forecast has named cannot be rolled back",
        [Exemption.StaysOnIsolatedHost] = "a VM stays on an isolated host, because it has failed on the other",
        [Exemption.DisturbedAgain] = "a person's task begins just after the recovery",
        [Exemption.NotAtRest] = "the agents fail after the recovery",
        [Exemption.RepeatedCommand] = "an operator changes a dashboard user again and again",
        [Exemption.GroupSplitByFailedMove] = "one VM of a group cannot follow, and the other cannot return",
        [Exemption.FailbackAfterFailedStart] = "a VM fails back to a host on which it could not be started",
    };

    public static TheoryData<string> Names => [.. Exemption.All.Select(exemption => exemption.Name)];

    [Theory]
    [MemberData(nameof(Names))]
    public void The_story_of_an_exemption_has_a_finding_without_it(string name)
    {
        var exemption = Exemption.All.Single(each => each.Name == name);
        Assert.True(Stories.TryGetValue(exemption, out var story), $"{name} has no story: write one that needs it, or delete it");

        var directed = Directed.All.SingleOrDefault(each => each.Name == story);
        var world = directed is null ? PlayScenario(story, exemption) : PlayDirected(directed, exemption);
        Assert.True(world.Audit.Breaches.Count > 0, $"\"{story}\" has no finding without {name}");
    }

    private static WorldModel PlayDirected(Base story, Exemption withheld)
    {
        var without = story with { Prepare = story.Prepare + (world => world.Audit.Withheld = withheld) };
        var run = new Meeting(without, 4, []).Play();
        Assert.False(run.Broken is "crash", run.Breach);
        return run.World;
    }

    private static WorldModel PlayScenario(string name, Exemption withheld)
    {
        var text = File.ReadAllText(StoryFiles.Find(MutantFileTests.Root(), name));
        var isOnReferenceSite = text.Contains("\nsite ", StringComparison.Ordinal);
        var player = new Player { Withheld = withheld, MoreCommands = isOnReferenceSite ? new ReferenceStory() : null };
        Assert.Throws<BreachException>(() => player.Play(text));
        return player.World;
    }
}

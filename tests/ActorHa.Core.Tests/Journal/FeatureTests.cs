using System.Reflection;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>A feature names the same release as the event that came with it.</summary>
public sealed class FeatureTests
{
    private static readonly Dictionary<Feature, Event> Events = new()
    {
        [Feature.Searches] = new VmSearchEnded(Mail),
        [Feature.Operations] = new VmOperationEnded(Mail, A),
        [Feature.LiveMigration] = new VmMovePlanned(Mail, MoveMode.Live, ""),
        [Feature.HalfOfTheHostsFenced] = new FenceRequested(E(1), A, I(1), B, null) { LeavesHalf = true },
        [Feature.SearchOfSomeHosts] = new VmSearchBegan(Mail, false) { Hosts = [A] },
        [Feature.OriginalGuestNames] = new VmDefinedAgain(Mail, A),
        [Feature.HookInstallation] = new ProtectionBegan("") { InstallsHooks = true },
        [Feature.Checkpoints] = new CheckpointTaken(),
        [Feature.ConfigPatches] = Configures() with { Patch = new([], [], []) },
        [Feature.FenceReasons] = new FenceReasonChanged(E(1), A, null),
        [Feature.GuestMemory] = new InventoryChanged(A, I(1), [new("qemu", "1", "web") { MemoryMb = 64 }], []),
        [Feature.StorageLeases] = new VmClientsRecorded(Mail, [new("nfs", "server", "id") { Lease = Sec(90) }]),
        [Feature.CopyReports] = new VmCopiesReported(Mail, A, null),
        [Feature.CompleteReplicas] = new VmReplicaCompleted(Mail, null),
        [Feature.FormerSnapshots] = new VmReplicaReported(Mail, A, new(I(1), default, null, null) { Former = new("", default) }, []),
        [Feature.SourceTakesItsVmBack] = new VmWritesStopped(Mail, null),
        [Feature.AcceptedDisks] = new VmStorageRecorded(Mail, new(A, [], DiskSet.Empty) { IsAccepted = true }),
        [Feature.ForeignGuids] = new ForeignGuidFound(A, "", null),
        [Feature.WatchdogSuspension] = new WatchdogSuspended(A, I(1), ""),
        [Feature.LoweredVotes] = new DeviceVoteRecorded(A, default),
        [Feature.DrillOfOneLevel] = new FenceLevelDrilled(A, "", HasCut: true),
        [Feature.TakeoverFromRunningHost] = new ReplicaChosen(Mail) { Host = A },
        [Feature.CopiesAside] = new VmReplicaReported(Mail, A, new(I(1), default, null, null) { LacksDisk = true }, []),
        [Feature.GuestCopies] = new InventoryChanged(A, I(1), [new("proxmox", "902", "mail") { CopyOf = Mail }], []),
        [Feature.SameNamedDisks] = new VmCopiesReported(Mail, A, new(I(1), DiskSet.Empty, [], []) { Unrecorded = [new("", true, null)] }),
        [Feature.NfsIds] = new VmStorageRecorded(Mail, new(A, [new("", "", IsExact: false) { NfsId = "id" }], DiskSet.Empty)),
    };

    private static readonly Feature[] WithoutEvent = [Feature.MemberStatus, Feature.Spreading, Feature.HistoryRequests];

    private static IEnumerable<Feature> All =>
        typeof(Feature).GetProperties(BindingFlags.Public | BindingFlags.Static).Select(property => (Feature)property.GetValue(null)!);

    [Fact]
    public void Every_feature_is_listed_here() => Assert.Empty(All.Except(Events.Keys).Except(WithoutEvent).Select(f => f.Name));

    [Fact]
    public void This_version_has_every_feature() => Assert.Empty(All.Where(f => !f.IsIn(Readers.Today)).Select(f => f.Name));

    [Fact]
    public void A_feature_has_the_release_of_its_event()
    {
        foreach (var (feature, e) in Events)
            Assert.Equal((feature.Name, SchemaAdditions.In(e).Max(addition => addition.Since)), (feature.Name, feature.Release));
    }

    [Theory]
    [InlineData("0.4.0", false)]
    [InlineData("0.5.0", true)]
    public void All_members_have_a_feature_once_the_oldest_has_it(string version, bool hasIt)
    {
        var s = Case.TheSite().And(new AgentStarted(W, AgentRun.Of(Version.Parse(version), "older"), version)).State;
        Assert.Equal(hasIt, s.AllHave(Feature.Checkpoints));
        Assert.Equal((hasIt, !hasIt), (s.Has(W, Feature.Checkpoints), s.Lacks(W, Feature.Checkpoints)));
    }

    [Fact]
    public void A_member_that_has_never_started_neither_has_nor_lacks_a_feature()
    {
        Assert.False(ClusterState.Empty.Has(W, Feature.Spreading));
        Assert.False(ClusterState.Empty.Lacks(W, Feature.Spreading));
    }
}

using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>Each obstacle against each purpose. mail is on applejack, and rainbowdash is to get it, or has it for a restart.</summary>
public sealed class EligibilityTests
{
    /// <summary>The rules ask several purposes in turn; these are the questions that they add up to.</summary>
    private static readonly Dictionary<string, Purpose[]> Questions = new()
    {
        ["failover"] = [Purpose.Failover, Purpose.Placement, Purpose.Assignment],
        ["restart"] = [Purpose.Start],
        ["move"] = [Purpose.Move, Purpose.Target],
        ["waiting-move"] = [Purpose.BeginMove],
        ["failback"] = [Purpose.ChosenTarget, Purpose.Failback],
        ["standby"] = [Purpose.ChosenTarget, Purpose.LeaveStandby],
        ["hook"] = [Purpose.HookStart],
        ["receive"] = [Purpose.Receive],
    };

    public static TheoryData<string, string> Table => new()
    {
        { "nothing", "" },
        { "maintenance", "failover restart move hook" },
        { "cluster stop", "failover restart" },
        { "standby", "move waiting-move failback standby" },
        { "shutdown", "failover move waiting-move failback standby hook receive" },
        { "fence pending", "failover restart move waiting-move failback standby hook receive" },
        { "agent stops", "failover restart hook receive" },
        { "unhealthy", "failover hook receive" },
        { "local disk", "restart move hook" },
        { "search", "failover restart failback hook" },
        { "started in maintenance", "failover restart hook" },
        { "outside", "failover restart hook" },
        { "destroyed", "failover restart" },
        { "guest failed there", "failback" },
        { "stray", "restart failback hook" },
        { "backup", "failover restart failback standby" },
        { "no memory", "waiting-move receive" },
        { "not allowed", "move waiting-move hook receive" },
        { "apart-from", "waiting-move" },
    };

    [Theory]
    [MemberData(nameof(Table))]
    public void An_obstacle_stops_these_purposes(string obstacle, string stopped) =>
        Assert.Equal(stopped, string.Join(' ', Questions.Keys.Where(question => IsStopped(obstacle, question))));

    [Fact]
    public void Every_kind_of_obstacle_counts_for_some_purpose()
    {
        var purposes = typeof(Purpose).GetFields().Select(field => (Purpose)field.GetValue(null)!);
        Assert.Empty(Enum.GetValues<ObstacleKind>().Except(purposes.SelectMany(purpose => purpose.Obstacles)));
    }

    private static bool IsStopped(string obstacle, string question)
    {
        var c = Case.TheSite(site => Configure(site, obstacle));
        var owner = question is "restart" or "hook" ? B : A;
        if (owner == B) c.And(new VmReleased(Mail, E(1), false), new VmAssigned(Mail, B, I(1), E(5)));
        if (obstacle == "apart-from") c.And(new VmReleased(Lists, E(2), false)).Runs(Lists, B, 6);
        Arrange(c, obstacle, owner);
        var asked = new Question(c.State, c.View, Mail, B)
        {
            Own = Array.Find(c.State.Own(c.View), own => own.Vm == Mail),
            Request = question == "hook" ? new RequestStart(Mail, Backup) : null,
        };
        return Questions[question].Any(purpose => Eligibility.Of(purpose, asked) is not null);
    }

    private static void Configure(World.Site.Builder site, string obstacle) => site.Vms[Mail] = obstacle switch
    {
        "no memory" => site.Vms[Mail] with { MemoryMb = 1 << 30 },
        "not allowed" => site.Vms[Mail] with { Hosts = [A] },
        "apart-from" => site.Vms[Mail] with { ApartFrom = [Lists] },
        _ => site.Vms[Mail],
    };

    private static Case Arrange(Case c, string obstacle, MemberName owner) => obstacle switch
    {
        "maintenance" => c.And(new MaintenanceBegan("operator", null)),
        "cluster stop" => c.And(new ClusterStopBegan("operator", false, null)),
        "standby" => c.And(new StandbyBegan(B, "operator")),
        "shutdown" => c.And(new HostLeaving(B, I(1))),
        "fence pending" => c.And(Asks(B, A, request: 9)),
        "agent stops" => c.Sees(v => v with { Stopping = true }),
        "unhealthy" => c.Sees(v => v with { Well = false }),
        "local disk" => c.And(new VmPinned(Mail, new(A, "scsi0 is on local-zfs"))),
        "search" => c.And(new VmSearchBegan(Mail, AfterMaintenance: false)),
        "started in maintenance" => c.And(new InventoryChanged(A, I(1), [], []) { Processes = [Mail] }),
        "outside" => c.And(new VmLeftCluster(Mail, "was migrated")),
        "destroyed" => c.And(new VmDestroyed(Mail, "it is gone")),
        "guest failed there" => c.And(new VmLeftHost(Mail, B, LeaveCause.GuestFailed)),
        "stray" => c.And(new VmStrayFound(Mail, A, I(1), RunOf(A), 7)),
        "backup" => c.And(new VmOperationBegan(Mail, owner, I(1), Backup)),
        _ => c,
    };
}

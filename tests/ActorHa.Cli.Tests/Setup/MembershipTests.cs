using ActorHa.Cli.Setup;
using ActorHa.Configuration;
using ActorHa.Setup;
using static ActorHa.Cli.Tests.Setup.TestMachine;

namespace ActorHa.Cli.Tests.Setup;

public sealed class MembershipTests
{
    private const string Config = """
        cluster {
          name = office, witnesses = [ witness ]
          hosts { a { memory = 8G, fencing = [] }, b { memory = 8G, fencing = [] } }
          vms.mail { driver = proxmox, definition = 101, hosts = [ a, b ] }
        }
        """;

    private static readonly MemberAddress Witness = Member("witness", 13);

    [Theory]
    [InlineData("3.4", "3.4", true)]
    [InlineData("3.4", "3.5", true)]
    [InlineData("3.5", "3.4", false)]
    [InlineData("3.4", "3.6", false)]
    public void An_etcd_joins_only_if_it_is_as_new_as_the_cluster_or_one_version_newer(string cluster, string own, bool joins) =>
        Assert.Equal(joins, !MembershipChecks.WhyNotJoin(Witness, [], Version.Parse(cluster), Version.Parse(own)).Any());

    [Fact]
    public void A_machine_with_an_empty_disk_does_not_take_the_name_or_address_of_a_voter()
    {
        bool Joins(EtcdMember member) => !MembershipChecks.WhyNotJoin(Witness, [member], new(3, 4), new(3, 4)).Any();
        Assert.False(Joins(Voter(Member("witness", 99))));
        Assert.False(Joins(Voter(Member("other", 13))));
        Assert.True(Joins(Voter(Witness) with { IsLearner = true }));
    }

    [Theory]
    [InlineData("a b c", "", "c", true)]
    [InlineData("a b", "c", "c", true)]
    [InlineData("a b", "c", "b", false)]
    [InlineData("a b c", "d e", "a", false)]
    [InlineData("a b c d", "e", "a", true)]
    public void A_vote_is_taken_away_only_if_a_healthy_majority_is_left(string healthy, string down, string name, bool may)
    {
        var voters = $"{healthy} {down}".Split(' ', StringSplitOptions.RemoveEmptyEntries).ToDictionary(n => n, healthy.Contains);
        Assert.Equal(may, !MembershipChecks.WhyNoMajority(name, voters).Any());
    }

    [Fact]
    public void A_silent_host_with_VMs_leaves_only_when_it_is_proven_off()
    {
        bool May(string verdict, bool isOff) => !MembershipChecks.WhyStillNeeded("rainbowdash", Samples.Well with
        {
            Members = [Samples.Well.Members[1] with { Verdict = verdict, Off = isOff }],
        }).Any();
        Assert.False(May("silent", isOff: false));
        Assert.False(May("alive", isOff: true));
        Assert.True(May("powered-off", isOff: true));
    }

    [Fact]
    public void A_host_does_not_leave_before_it_has_given_its_VMs_back()
    {
        var observing = Samples.Well with { Observing = true };
        Assert.Empty(MembershipChecks.WhyStillNeeded("applejack", observing, mayKeepVms: true));
        Assert.NotEmpty(MembershipChecks.WhyStillNeeded("applejack", observing with { GivingBack = ["applejack"] }, mayKeepVms: true));
    }

    [Fact]
    public void In_observe_mode_a_host_that_runs_VMs_leaves_only_if_it_stays_in_the_configuration()
    {
        var observing = Samples.Well with { Observing = true };
        bool May(bool staysConfigured) =>
            !MembershipChecks.WhyStillNeeded("applejack", observing, MembershipChecks.MayKeepVms("applejack", observing, staysConfigured)).Any();
        Assert.False(May(staysConfigured: false));
        Assert.True(May(staysConfigured: true));
        Assert.False(MembershipChecks.MayKeepVms("applejack", Samples.Well, staysConfigured: true));
    }

    [Fact]
    public void The_unmanaged_guests_of_a_host_are_named_and_the_running_ones_first()
    {
        Assert.Null(MembershipChecks.Unmanaged("applejack", Samples.Well));
        var host = Samples.Well.Members[0] with { Unmanaged = [new("proxmox", "105", "old", false), new("libvirt", "web", "web", true)] };
        Assert.EndsWith(": web is running, old (105) is stopped.", MembershipChecks.Unmanaged(host.Name, Samples.Well with { Members = [host] }));
    }

    [Theory]
    [InlineData(null, ExitCodes.Refused)]
    [InlineData("ExecStart=/usr/lib/actorha/actorha-agent", ExitCodes.Refused)]
    [InlineData("ExecStart=/usr/bin/dotnet /opt/actorha/actorha-agent.dll", ExitCodes.Ok)]
    public async Task The_package_cannot_be_removed_from_a_member_that_runs_its_agent(string? ownUnit, int code)
    {
        using var machine = new TestMachine();
        Assert.Equal(ExitCodes.Ok, (await new Run { Host = machine.Host }.Of(["member", "can-uninstall"])).Code);
        machine.Found();
        if (ownUnit is not null) machine.With("/etc/systemd/system/actorha-agent.service", $"[Service]\n{ownUnit}\n");
        Assert.Equal(code, (await new Run { Host = machine.Host }.Of(["member", "can-uninstall"])).Code);
    }

    [Fact]
    public void A_host_is_added_and_removed_with_its_place_in_the_lists_of_VMs()
    {
        var three = ConfigEdits.AddHost(Config, "c", "4G", null, null);
        var config = ClusterConfigReader.Parse(ConfigEdits.Remove(three, "a")).Whole();
        Assert.Equal(["b", "c"], config.Hosts.Keys.Select(h => h.Value));
        Assert.Equal([new("b")], config.Vms.Single().Value.Hosts.ToList());
        Assert.Contains("2 hosts", ConfigEdits.WhyInvalid(ConfigEdits.Remove(Config, "a")));
        Assert.Contains("witness", ConfigEdits.WhyInvalid(ConfigEdits.Remove(Config, "witness")));
        Assert.Null(ConfigEdits.WhyInvalid(ConfigEdits.Remove(ConfigEdits.AddWitness(Config, "second"), "witness")));
    }

    [Fact]
    public void Peers_follow_the_configuration_and_the_addresses_of_voters_and_keep_what_was_written_by_hand()
    {
        var byHand = new MemberAddress("hand", "198.51.100.1:9000", "https://hand.example.org:2379");
        MemberAddress[] known = [Member("gone", 1), byHand, Member("moved", 2), Member("planned", 3)];
        EtcdMember[] etcd =
        [
            Voter(Member("hand", 7)), Voter(Member("moved", 4)), Voter(Member("new", 5)),
            Voter(Member("soon", 6)) with { IsLearner = true },
        ];
        Assert.Equal(
            [byHand, Member("moved", 4), Member("new", 5), Member("planned", 3)],
            PeerList.Of(known, ["hand", "moved", "new", "planned", "soon"], etcd));
    }

    private static EtcdMember Voter(MemberAddress member) => new("1", member.Name, member.EtcdPeer, member.Etcd, IsLearner: false);
}

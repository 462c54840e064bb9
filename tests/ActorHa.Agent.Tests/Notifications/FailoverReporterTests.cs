using ActorHa.Agent.Notifications;
using ActorHa.Core;
using static ActorHa.Agent.Tests.Notifications.JournalStory;

namespace ActorHa.Agent.Tests.Notifications;

/// <summary>What people are told of VMs that stopped: the result first, then why, and how long it took.</summary>
public sealed class FailoverReporterTests
{
    private readonly HashSet<string> _notified = [];
    private JournalStory _story = new();
    private FailoverReporter _reporter;
    private GuestAnswer[] _stuck = [];
    private bool _isHeard = true;
    private bool _wasTold;

    public FailoverReporterTests() => _reporter = new FailoverReporter(_story.State);

    [Theory]
    [InlineData(true, "applejack lost power")]
    [InlineData(false, "applejack stopped responding and was fenced")]
    public void A_lost_host_is_one_recovery_reported_when_its_last_vm_runs(bool wasOff, string cause)
    {
        _story.IsFenced(Applejack, wasOff);
        var proof = _story.Index;
        _story.Starts(Lists, Rainbowdash);
        Assert.Empty(Read());
        _story.Starts(Mail, Rainbowdash);
        var item = Assert.Single(Read());
        Assert.Equal($"lists, mail run on rainbowdash again; {cause}", item.Headline);
        Assert.Equal(
            "lists runs on rainbowdash after 2.5 s; mail runs on rainbowdash after 3.0 s; applejack is silent; applejack is proven off",
            item.Text);
        // Every member derives the same key.
        Assert.Equal(($"recovery/1/{proof}", NotificationNames.Recovery, false), (item.Key, item.Name, item.Lasts));
        Assert.Empty(Read(minutes: 10));
    }

    [Fact]
    public void A_start_on_a_replica_names_the_snapshot_and_the_loss()
    {
        _story.IsFenced(Applejack);
        _story.Starts(Lists, Rainbowdash);
        _story.Record(
            Rainbowdash, "", new VmSourceChanged(Mail, Rainbowdash, _story.Now, new("run7", _story.Now), TimeSpan.FromSeconds(250)));
        _story.Starts(Mail, Rainbowdash);
        var item = Assert.Single(Read());
        Assert.Contains("mail lost recent writes", item.Headline, StringComparison.Ordinal);
        Assert.Matches("snapshot run7 .* at most 4 min 10 s", item.Text);
    }

    [Fact]
    public void A_vm_that_waits_since_before_this_agent_is_named_after_two_minutes_that_no_cluster_stop_shortens()
    {
        _story.IsFenced(Applejack);
        _story.Starts(Lists, Rainbowdash);
        _reporter = new FailoverReporter(_story.State);
        Assert.Empty(ReadAt(minute: 0));

        GuestAnswer waiting = new(Mail, GuestCondition.ComingBack);
        Assert.Empty(ReadAt(minute: 10, waiting));
        Assert.Empty(ReadAt(minute: 11, waiting));
        Assert.Equal("mail is down; it had to wait for its start", Assert.Single(ReadAt(minute: 12, waiting)).Headline);

        IReadOnlyList<NotificationItem> ReadAt(int minute, params GuestAnswer[] down) =>
            _reporter.Read([], _story.State, _story.Now.AddMinutes(minute), new OutageView(down, _ => true, _ => false));
    }

    [Fact]
    public void A_vm_that_does_not_come_back_is_not_called_recovered_until_it_runs()
    {
        _story.IsFenced(Applejack);
        _story.Starts(Lists, Rainbowdash);
        _story.Record(Rainbowdash, "", new VmWaiting(Mail, "waits for memory"));
        Assert.Empty(Read(minutes: 1));
        var down = Assert.Single(Read(minutes: 1));
        Assert.Equal(NotificationNames.VmDown, down.Name);
        Assert.Equal("mail is down; applejack lost power; lists runs on rainbowdash again", down.Headline);
        Assert.StartsWith("mail does not run (waits for memory)", down.Text, StringComparison.Ordinal);
        Assert.Empty(Read(minutes: 60));
        _story.Starts(Mail, Rainbowdash);
        var up = Assert.Single(Read());
        Assert.Equal((NotificationNames.Recovery, "mail runs on rainbowdash again; applejack lost power"), (up.Name, up.Headline));
        Assert.NotEqual(down.Key, up.Key);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_disk_that_a_vm_waits_for_is_named_without_its_login(bool isInJournal)
    {
        const string reason = "waits for iscsi://ann%hunter2@192.0.2.9/iqn/1";
        _story.IsFenced(Applejack);
        if (isInJournal) _story.Record(Rainbowdash, "", new VmWaiting(Mail, reason));
        _stuck = [Stuck(Mail, null, reason)];
        Assert.Contains("iscsi://ann%***@", Assert.Single(Read()).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_vm_with_probes_is_recovered_only_when_it_answers()
    {
        _story.IsProbed(Mail);
        Assert.Empty(Read());
        _story.IsFenced(Applejack);
        _story.Starts(Lists, Rainbowdash);
        _story.Starts(Mail, Rainbowdash);
        Assert.Empty(Read());
        _story.Answers(Mail, 12);
        Assert.Contains("mail answers on rainbowdash after 15.0 s", Assert.Single(Read()).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_restart_of_a_failed_guest_is_reported_and_so_is_that_it_has_not_helped()
    {
        _story.IsProbed(Mail);
        var epoch = _story.State.Vm(Mail).Epoch;
        _story.Record(Applejack, "", new GuestFailed(Mail, epoch, FailureCause.Crash, "panic"));
        _story.Record(Applejack, "", new GuestRestartOrdered(Mail, epoch, FailureCause.Crash, "", Applejack));
        _story.Starts(Mail, Applejack);
        Assert.Equal("mail does not answer; its guest had failed on applejack", Assert.Single(Read(minutes: 3)).Headline);
        _story.Answers(Mail, 1);
        Assert.Equal(NotificationNames.Recovery, Assert.Single(Read()).Name);
    }

    [Theory]
    [InlineData(StorageRules.Policy, "its storage")]
    [InlineData(LinkRules.Policy, "its guests' link")]
    public void A_fence_by_a_policy_is_reported_with_its_reason(string policy, string lost)
    {
        _story.IsFenced(Applejack, orderedBy: policy);
        Assert.EndsWith($"applejack lost {lost} and was fenced", Assert.Single(Read(minutes: 3)).Headline, StringComparison.Ordinal);
    }

    [Fact]
    public void A_vm_that_comes_back_late_is_reported_while_another_stays_down()
    {
        _story.IsFenced(Applejack);
        Assert.Equal("lists, mail are down; applejack lost power", Assert.Single(Read(minutes: 3)).Headline);
        _story.Starts(Lists, Rainbowdash);
        Assert.Equal("lists runs on rainbowdash again; mail is down; applejack lost power", Assert.Single(Read(minutes: 3)).Headline);
    }

    [Fact]
    public void A_vm_that_ran_for_a_moment_and_failed_again_is_not_recovered()
    {
        _story.Fails(Mail);
        _story.Starts(Mail, Applejack);
        _story.Fails(Mail);
        Assert.Empty(Read());
        _story.Starts(Mail, Applejack);
        Assert.Equal("mail runs on applejack again; it had failed on applejack", Assert.Single(Read()).Headline);
    }

    [Fact]
    public void Vms_that_restart_after_their_host_has_rebooted_are_reported()
    {
        _story.Boots(Rainbowdash);
        _story.Boots(Applejack);
        _story.Starts(Mail, Applejack);
        _story.Starts(Lists, Rainbowdash);
        Assert.Equal(
            "lists runs on rainbowdash again; mail runs on applejack again; applejack rebooted unexpectedly",
            Assert.Single(Read()).Headline);
    }

    [Fact]
    public void After_a_shutdown_the_host_that_boots_and_the_members_that_stayed_up_report_the_same()
    {
        _story.ShutsDown(Applejack);
        Assert.Empty(Read());
        var rebooted = new FailoverReporter(_story.State);
        _story.Boots(Applejack);
        _story.Starts(Mail, Applejack);
        _story.Starts(Lists, Applejack);
        var entries = _story.Unread();
        var stayed = Assert.Single(_reporter.Read(entries, _story.State, _story.Now, Seen));
        var booted = Assert.Single(rebooted.Read(entries, _story.State, _story.Now, Seen));
        Assert.Equal("lists, mail run on applejack again; applejack was shut down", stayed.Headline);
        Assert.Equal(("lists, mail run on applejack again; applejack has booted", stayed.Key), (booted.Headline, booted.Key));
    }

    [Fact]
    public void Vms_that_a_shutdown_migrates_live_are_not_reported()
    {
        _story.Record(Applejack, "", new HostLeaving(Applejack, new(1)));
        Assert.Empty(Read());
        foreach (var vm in new[] { Mail, Lists })
            _story.Record(Applejack, "", new VmHandedOver(vm, Rainbowdash, new(1), _story.State.LastEpoch.Next(), 7));
        _story.Boots(Applejack);
        Assert.Empty(Read(minutes: 10));
    }

    [Fact]
    public void A_guest_that_was_killed_at_a_shutdown_is_named()
    {
        _story.ShutsDown(Applejack, killed: Mail);
        foreach (var vm in new[] { Mail, Lists }) _story.Starts(vm, Rainbowdash);
        var item = Assert.Single(Read());
        Assert.Equal("lists, mail run on rainbowdash again; mail had to be killed; applejack was shut down", item.Headline);
        Assert.Contains("mail did not shut down within its stop-grace, and was killed", item.Text);
    }

    [Fact]
    public void A_vm_that_an_operator_stops_meanwhile_is_not_waited_for()
    {
        _story.IsFenced(Applejack);
        _story.Starts(Lists, Rainbowdash);
        _story.Record(Rainbowdash, "", new VmWanted(Mail, false, "ann"));
        Assert.Equal("lists runs on rainbowdash again; applejack lost power", Assert.Single(Read()).Headline);
    }

    [Fact]
    public void A_fence_that_a_person_ordered_is_not_reported()
    {
        _story.IsFenced(Applejack, orderedBy: "ann");
        _story.Starts(Mail, Rainbowdash);
        _story.Boots(Applejack);
        Assert.Empty(Read(minutes: 10));
    }

    [Fact]
    public void With_200_vms_the_title_still_has_the_result_and_the_cause()
    {
        _story = new JournalStory([.. Enumerable.Range(100, 198).Select(i => $"customer-{i}")]);
        _reporter = new FailoverReporter(_story.State);
        _story.IsFenced(Applejack);
        foreach (var vm in _story.State.Config.Vms.Keys) _story.Starts(vm, Rainbowdash);
        var item = Assert.Single(Read());
        Assert.Equal(
            "[pony] recovered: customer-100, customer-101, customer-102 and 197 more run on rainbowdash again; applejack lost power",
            NotificationText.Title(Channel.Alarm with { Kind = NotificationKind.Recovery, Headline = item.Headline }));
        Assert.InRange(item.Text.Length, 100, 2000);
    }

    [Fact]
    public void The_guests_of_a_host_that_cannot_be_proven_off_are_reported_at_once_and_only_once()
    {
        LoseApplejack();
        var down = Assert.Single(Read());
        Assert.Equal((NotificationNames.VmDown, "lists, mail are down; applejack stopped responding"), (down.Name, down.Headline));
        Assert.Empty(Read(minutes: 10));

        // A member that loses its quorum names no guest, which is no recovery.
        _stuck = [];
        Assert.Empty(Read());
        _story.IsFenced(Applejack);
        Assert.Empty(Read(minutes: 10));
        _story.Starts(Lists, Rainbowdash);
        _story.Starts(Mail, Rainbowdash);
        Assert.Equal(NotificationNames.Recovery, Assert.Single(Read()).Name);
    }

    [Fact]
    public void A_host_that_is_lost_twice_in_one_boot_is_reported_twice()
    {
        for (var time = 0; time < 2; time++)
        {
            LoseApplejack();
            Assert.Equal(NotificationNames.VmDown, Assert.Single(Read()).Name);
            (_stuck, _isHeard) = ([], true);
            Assert.Equal(NotificationNames.Recovery, Assert.Single(Read()).Name);
        }
        Assert.Equal(4, _notified.Count);
    }

    [Fact]
    public void A_guest_that_needs_a_person_does_not_wait_for_one_that_is_starting_nor_hide_it()
    {
        _story.IsFenced(Applejack);
        _stuck = [Stuck(Mail, null, "mail waits for memory")];
        Assert.Equal("mail is down; applejack lost power", Assert.Single(Read()).Headline);
        Assert.Equal("lists, mail are down; applejack lost power", Assert.Single(Read(minutes: 2)).Headline);
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public void A_failed_guest_that_is_not_restarted_is_reported_by_the_next_agent_only_if_nobody_was_told(bool wasTold, int reports)
    {
        _story.IsProbed(Mail);
        _story.Record(Applejack, "", new GuestFailed(Mail, _story.State.Vm(Mail).Epoch, FailureCause.Crash, "panic"));
        _stuck = [Stuck(Mail, null, "it is not restarted")];
        Assert.Equal("mail does not answer; its guest had failed", Assert.Single(Read()).Headline);
        (_reporter, _wasTold) = (new FailoverReporter(_story.State), wasTold);
        Assert.Equal(reports, Read(minutes: 10).Count);
    }

    private static GuestAnswer Stuck(VmName vm, MemberName? lostHost, string why) =>
        new(vm, GuestCondition.NeedsPerson, why) { LostHost = lostHost };

    private OutageView Seen => new(_stuck, _ => _isHeard, _notified.Contains) { WasToldOf = _ => _wasTold };

    private void LoseApplejack() =>
        (_stuck, _isHeard) = ([Stuck(Lists, Applejack, "no proof"), Stuck(Mail, Applejack, "no proof")], false);

    private IReadOnlyList<NotificationItem> Read(int minutes = 0)
    {
        _story.Now += TimeSpan.FromMinutes(minutes);
        var items = _reporter.Read(_story.Unread(), _story.State, _story.Now, Seen);
        _notified.UnionWith(items.Select(item => item.Key));
        return items;
    }
}

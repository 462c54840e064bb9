using System.Collections.Immutable;
using ActorHa.Agent.Notifications;
using ActorHa.Core;

namespace ActorHa.Agent.Tests.Notifications;

/// <summary>What people are told of a recovery: what happened, why, and how long it took.</summary>
public sealed class FailoverReporterTests
{
    private static readonly DateTimeOffset Noon = new(2026, 1, 2, 12, 0, 0, TimeSpan.Zero);
    private static readonly MemberName Applejack = new("applejack"), Rainbowdash = new("rainbowdash");
    private static readonly VmName Mail = new("mail"), Lists = new("lists");
    private readonly FailoverReporter _watch = new();
    private long _index = 16;

    [Fact]
    public void A_lost_host_is_one_recovery_told_when_its_last_vm_runs()
    {
        Assert.Empty(Take(0, "applejack is silent and reports power off", new FenceRequested(new(5), Applejack, new(1), Rainbowdash, null)));
        Assert.Empty(Take(
            0.1,
            "applejack is proven off: mail, lists → rainbowdash",
            new HostFenced(new(5), Applejack, new(1), new Proof(Proof.Device, [])),
            new VmAssigned(Mail, Rainbowdash, new(1), new(6)),
            new VmAssigned(Lists, Rainbowdash, new(1), new(7))));
        Assert.Empty(Take(0.6, "lists runs", new VmActive(Lists, new(7), 2)));
        var told = Assert.Single(Take(0.8, "mail runs", new VmActive(Mail, new(6), 1)));
        Assert.Equal(
            "applejack is silent and reports power off; applejack is proven off: mail, lists → rainbowdash; "
            + "lists runs on rainbowdash after 0.6 s; mail runs on rainbowdash after 0.8 s", told.Text);
        Assert.Equal(("recovery/1/18", false), (told.Key, told.Lasts));
    }

    [Fact]
    public void What_does_not_come_up_is_told_as_well()
    {
        Take(0, "silent", new FenceRequested(new(5), Applejack, new(1), Rainbowdash, null));
        Take(
            1,
            "off",
            new HostFenced(new(5), Applejack, new(1), new Proof(Proof.Device, [])),
            new VmAssigned(Mail, Rainbowdash, new(1), new(6)));
        Assert.Empty(_watch.Done(Noon.AddSeconds(119)));
        Assert.EndsWith("mail does not run yet", Assert.Single(_watch.Done(Noon.AddSeconds(121))).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_vm_that_failed_and_runs_again_is_a_recovery()
    {
        Take(0, "mail has ended on applejack", new VmFailed(Mail, new(3), "exit code 1"));
        var told = Assert.Single(Take(0.1, "", new VmActive(Mail, new(3), 9)));
        Assert.Equal("mail has ended on applejack; mail runs on rainbowdash after 0.1 s", told.Text);
    }

    /// <summary>A drill, and a host that a person switches off: who ordered it knows.</summary>
    [Fact]
    public void What_a_person_ordered_is_none()
    {
        Take(0, "ann drills applejack", new FenceRequested(new(5), Applejack, new(1), Rainbowdash, "ann"));
        Take(
            1,
            "off",
            new HostFenced(new(5), Applejack, new(1), new Proof(Proof.Device, [])),
            new VmAssigned(Mail, Rainbowdash, new(1), new(6)));
        Assert.Empty(Take(2, "", new VmActive(Mail, new(6), 1)));
    }

    private IReadOnlyList<NotificationItem> Take(double second, string because, params Event[] events) => _watch.Take(new JournalEntry(
        1, ++_index, "id", Rainbowdash, Noon.AddSeconds(second), "rule", because, [], "", "", [.. events]));
}

using System.Text;
using ActorHa.Core;
using ActorHa.Dashboard.Monitoring;
using ActorHa.Dashboard.Pages;
using ActorHa.Ports.Api;

namespace ActorHa.Dashboard.Tests;

/// <summary>The headline, the guests' pages and the grouped history.</summary>
public sealed class PageTests
{
    private static readonly UnmanagedGuestDto Web = new("proxmox", "105", "web", Running: true);

    [Fact]
    public async Task An_outage_is_told_once_and_other_problems_stay_in_the_list()
    {
        await using var server = await TestServer.StartAsync();
        server.Shown = Pictures.PulledCord();
        using var client = server.Client();
        var overview = await client.GetStringAsync("/");
        Assert.Equal(1, overview.AsSpan().Count("does not answer"));
        Assert.Contains("/alarms/not-proven-off", overview);
        Assert.Equal(
            [("the disk of witness is full", true), ("pve1, pve2: its BMC loses power with it", false)],
            Problem.AllOf(server.Shown).Select(problem => (problem.Text, problem.IsSerious)));
    }

    [Fact]
    public void Only_actions_that_can_work_are_offered()
    {
        var picture = Pictures.PulledCord();
        var rows = GuestRow.AllOf(picture);
        Assert.Empty(DashboardActionText.Of(picture.Status.Members[0], picture));
        Assert.Empty(DashboardActionText.Of(rows[0], picture));
        Assert.Equal([new(DashboardActionKind.Stop, "vm005")], DashboardActionText.Of(rows[^1], picture));
        Assert.Empty(DashboardActionText.Of(rows[^1], picture with { Accepts = _ => false }));
    }

    [Fact]
    public async Task An_unprotected_guest_is_named_by_the_headline_its_host_its_page_and_the_metrics()
    {
        await using var server = await TestServer.StartAsync();
        server.Shown = WithFirstHost(Pictures.Healthy(), host => host with { Unmanaged = [Web] }) with
        {
            Guests = [new("web", "proxmox", "105", "proxmox:105", "pve1", true, false, GuestProtection.Unprotected, "not added")],
        };
        using var client = server.Client();
        var overview = await client.GetStringAsync("/");
        Assert.Contains("Unmanaged guests would stay down: web (105) on pve1.", overview);
        Assert.Contains("href=\"/guest?vm=105\"", overview);
        Assert.Contains("actorha vm add", await client.GetStringAsync("/guest?vm=105"));
        Assert.Contains("actorha_unprotected_guest_info{host=\"pve1\",id=\"105\",name=\"web\"} 1", await client.GetStringAsync("/metrics"));
    }

    [Fact]
    public void An_ignored_guest_is_no_finding()
    {
        var picture = WithFirstHost(Pictures.Healthy(), host => host with { Unmanaged = [Web with { Ignored = true }] });
        Assert.Equal(("Yes", "All protected VMs would be back in 0.6 s."), (picture.Headline.Word, picture.Headline.Sentence));
        Assert.Contains("actorha_host_unprotected_guests{host=\"pve1\"} 0", Encoding.UTF8.GetString(ClusterMetrics.Export(picture)));
    }

    [Fact]
    public void The_headline_names_the_guests_with_needs_that_are_not_checked()
    {
        var picture = Pictures.Healthy();
        var host = picture.Forecast.Hosts[0];
        host = host with { Vms = [host.Vms[0] with { UncheckedNeeds = "an IOMMU" }] };
        picture = picture with { Forecast = picture.Forecast with { Hosts = [host] } };
        Assert.EndsWith("The forecast names needs of vm000 that are not checked.", picture.Headline.Sentence);
    }

    [Fact]
    public void Maintenance_has_not_begun_while_a_watchdog_is_armed()
    {
        var status = Pictures.Healthy().Status with { Maintenance = new(true) { ArmedHosts = ["pve1"] } };
        var progress = ActionProgress.Of(new(DashboardActionKind.MaintenanceOn), Pictures.Healthy() with { Status = status }, 1, []);
        Assert.StartsWith("A watchdog can still reset pve1", progress.Sentence);
    }

    /// <summary>Proxmox VE's migration ends before the target has adopted the guest.</summary>
    [Theory]
    [InlineData(true, "Done")]
    [InlineData(false, "Not done")]
    public void A_move_that_is_dropped_has_failed_unless_its_migration_has_ended(bool hasMigrated, string answer)
    {
        var (vm, target) = (new VmName("vm000"), new MemberName("pve2"));
        var dropped = new VmMoveDropped(vm, "why");
        var blank = new JournalEntry(1, 2, "", target, DateTimeOffset.UnixEpoch, "", "", [], "", "", []);
        var first = blank with { Events = hasMigrated ? [new VmMigrationEnded(vm), dropped] : [dropped] };
        var second = blank with { Index = 3, Events = [new VmAdopted(vm, target, new(1), new(9), 7)] };

        var progress = ActionProgress.Of(new(DashboardActionKind.Move, vm.Value, target.Value), Pictures.Healthy(), 1, [first, second]);

        Assert.Equal(answer, progress.Label.Text);
    }

    [Fact]
    public async Task A_guests_page_has_its_forecast_and_its_history()
    {
        await using var server = await TestServer.StartAsync();
        using var client = server.Client();
        var page = await client.GetStringAsync("/guest?vm=vm001");
        Assert.Contains("If pve2 died, it would run on pve1.", page);
        Assert.Contains("pve1 is proven off", page);
        Assert.Equal("vm001", server.LastFilter!.Vm);
    }

    [Fact]
    public void The_history_is_grouped_by_incident_and_by_move()
    {
        var failovers = Pictures.Healthy().Failovers;
        HistoryEntryDto Entry(long index, string? kind, string subject = "") =>
            new(index, failovers[0].ProofEntry.When, "pve2", "", "", [], []) { Step = kind is null ? null : new(kind, subject) };
        HistoryEntryDto[] entries =
        [
            Entry(38, HistoryStepDto.FenceRequested, "pve1"), Entry(39, HistoryStepDto.Fence, "pve1"), Entry(40, null),
            Entry(41, HistoryStepDto.Start, "vm000"), Entry(42, HistoryStepDto.Running, "vm000"),
            Entry(43, HistoryStepDto.Answers, "vm000"), Entry(44, HistoryStepDto.Start, "vm000"),
            Entry(45, HistoryStepDto.MoveOrdered, "vm001"), Entry(46, HistoryStepDto.Start, "other"),
            Entry(47, HistoryStepDto.Running, "vm001"), Entry(48, HistoryStepDto.Move, "vm001"),
        ];
        Assert.Equal(
            ["Move of vm001: 45 47 48", ": 46", ": 44", "Fencing of pve1: 38 39 41 42 43", ": 40"],
            HistoryGroup.Of(entries, failovers).Select(group => $"{group.Title}: {string.Join(' ', group.Entries.Select(e => e.Index))}"));
    }

    private static DashboardSnapshot WithFirstHost(DashboardSnapshot picture, Func<MemberDto, MemberDto> change) =>
        picture with { Status = picture.Status with { Members = [change(picture.Status.Members[0]), .. picture.Status.Members.Skip(1)] } };
}

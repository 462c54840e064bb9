using ActorHa.Agent.Api;
using ActorHa.Agent.Composition;
using ActorHa.Agent.Heartbeats;
using ActorHa.Agent.Quorum;
using ActorHa.Agent.Tests.Fencing;
using ActorHa.Core;
using ActorHa.Core.Wire;
using Akka.Actor;
using Akka.TestKit;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorHa.Agent.Tests.Api;

/// <summary>The status that an operator sees for a given state.</summary>
public sealed class StatusPageTests
{
    private static readonly MemberName Self = new("rainbowdash"), Host = new("applejack");

    /// <summary>A chassis that is silent with its host leaves the request open over a weekend, and the cluster goes on deciding.</summary>
    [Theory]
    [InlineData(3, "applejack is silent")]
    [InlineData(ClusterReadModel.EntriesKept + 3, "request e5 is open")]
    public async Task A_fence_confirmation_shows_only_the_reason_of_that_hosts_request(int newest, string because)
    {
        var readModel = new ClusterReadModel();
        for (var i = 1; i <= newest; i++)
            readModel.Keep(new JournalEntry(1, i, $"{i}", Self, DateTimeOffset.UnixEpoch, "rule",
                i == 2 ? "applejack is silent" : "mail has ended", [], "", "", []), DateTimeOffset.UnixEpoch);
        var state = PowerOnly.Site(Host, "192.0.2.7").With(Host, h =>
            h with { Request = new FenceRequest(new Epoch(5), new Incarnation(1), Self, null, 2, null, null, 0, 2, 0, 0) });
        readModel.Publish(
            new DecisionSnapshot(state, new JournalHead(1, newest, ""), newest, new View { Self = Self, Run = new AgentRun("run") }, [], null));
        Assert.Equal(because, ConfirmationStatusMapper.Of(Host.Value, readModel)!.Because);
    }

    [Fact]
    public void A_hosts_unmanaged_guests_are_in_its_status()
    {
        var (boot, web) = (new Incarnation(1), new HostGuest("proxmox", "105", "web") { IsRunning = true });
        var state = PowerOnly.Site(Host, "192.0.2.7").With(Host, h => h with { Joined = boot });
        state = new InventoryChanged(Host, boot, [web], []).Apply(state, 3);
        var readModel = new ClusterReadModel();
        readModel.Publish(new DecisionSnapshot(state, new JournalHead(1, 3, ""), 3, new View { Self = Self, Run = new AgentRun("run") }, [], null));
        var host = PageOf(readModel).Build().Members.Single(member => member.Name == Host.Value);
        Assert.Equal([new Ports.Api.UnmanagedGuestDto("proxmox", "105", "web", Running: true)], host.Unmanaged);
    }

    [Fact]
    public void A_vm_that_may_run_outside_the_cluster_has_a_field_for_that()
    {
        VmName left = new("left"), other = new("other");
        var vm = new VmConfig(0, 64, false, [Self, Host], 3, TimeSpan.Zero, TimeSpan.Zero, "", "");
        var state = PowerOnly.Site(Host, "192.0.2.7");
        state = state with { Config = state.Config with { Vms = state.Config.Vms.Add(left, vm).Add(other, vm) } };
        state = state.With(left, v => v with { Outside = new VmDeparture("was migrated away", 2) });
        var readModel = new ClusterReadModel();
        readModel.Publish(new DecisionSnapshot(state, new JournalHead(1, 3, ""), 3, new View { Self = Self, Run = new AgentRun("run") }, [], null));
        var outside = PageOf(readModel).Build().Vms.ToDictionary(listed => listed.Name, listed => listed.Outside);
        Assert.Equal(("was migrated away", null), (outside["left"], outside["other"]));
    }

    /// <summary>The host that may still run a copy was lost: it owns nothing, and yet a VM waits for it.</summary>
    [Fact]
    public async Task A_fence_confirmation_lists_the_vms_that_would_fail_over_also_those_held_only_by_a_stray()
    {
        VmName held = new("held"), stopped = new("stopped");
        var vm = new VmConfig(0, 64, false, [Self, Host], 3, TimeSpan.Zero, TimeSpan.Zero, "", "");
        var state = PowerOnly.Site(Host, "192.0.2.7").With(Host, h => h with { Joined = new Incarnation(1) });
        state = state with { Config = state.Config with { Vms = state.Config.Vms.Add(held, vm).Add(stopped, vm) } };
        foreach (var name in new[] { held, stopped }) state = state.With(name, v =>
            v with { Wanted = name == held, Stray = new StrayOrder(Host, state.Host(Host).Joined, new AgentRun("run"), 2) });
        var readModel = new ClusterReadModel();
        readModel.Publish(new DecisionSnapshot(state, new JournalHead(1, 3, ""), 3, new View { Self = Self, Run = new AgentRun("run") }, [], null));
        var page = PageOf(readModel);
        Assert.Equal(["held"], ConfirmationStatusMapper.Of(Host.Value, readModel)!.Vms);
        Assert.Equal(
            "waits for applejack: a process without permission may still run there", page.Build().Vms.Single(v => v.Name == "held").Reason);
    }

    [Fact]
    public void A_vm_whose_start_is_blocked_or_searched_for_waits_and_says_for_what()
    {
        var (mail, run, life) = (new VmName("mail"), new AgentRun("run"), new Incarnation(1));
        var site = PowerOnly.Site(Host, "192.0.2.7").With(Host, h => h with { Joined = life });
        var config = new VmConfig(0, 64, true, [], 3, TimeSpan.Zero, TimeSpan.Zero, "qemu", "[]");
        var starting = (site with { Config = site.Config with { Vms = site.Config.Vms.Add(mail, config) } })
            .Evolve([new VmAssigned(mail, Host, life, new(1)), new VmStarting(mail, new(1), life, run)], 2);
        (Event Past, string Reason)[] cases =
            [(new VmWaiting(mail, "it is locked"), "it is locked"), (new VmSearchBegan(mail, false), "to search")];
        foreach (var (past, reason) in cases)
        {
            var readModel = new ClusterReadModel();
            readModel.Publish(
                new DecisionSnapshot(starting.Evolve([past], 3), new JournalHead(1, 3, ""), 3, new View { Self = Self, Run = run }, [], null));
            var vm = Assert.Single(PageOf(readModel).Build().Vms);
            Assert.Equal((Ports.Api.VmState.Waiting, false), (vm.State, vm.IsLost));
            Assert.Contains(reason, vm.Reason, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void A_vm_that_starts_after_another_says_so()
    {
        var (mail, db, life) = (new VmName("mail"), new VmName("db"), new Incarnation(1));
        var site = PowerOnly.Site(Host, "192.0.2.7").With(Host, h => h with { Joined = life });
        var vm = new VmConfig(0, 64, true, [], 3, TimeSpan.Zero, TimeSpan.Zero, "qemu", "[]");
        site = site with { Config = site.Config with { Vms = site.Config.Vms.Add(db, vm).Add(mail, vm with { After = [db] }) } };
        var page = Seeing(site.Evolve([new VmAssigned(mail, Host, life, new(1))], 2), v => v).Build();
        Assert.Equal("waits for db to answer", page.Vms.Single(each => each.Name == "mail").Reason);
    }

    /// <summary>A full database, an expired certificate, a dead voter: each is said by who meets it.</summary>
    [Fact]
    public void Without_a_majority_the_status_shows_what_each_voter_answers()
    {
        const string say = "witness: out of space; applejack: no answer";
        var page = Seeing(PowerOnly.Site(Host, "192.0.2.7"), v => v with { NotQuorateSince = default(Instant), VotersSay = say });
        Assert.Equal($"no recent write was accepted: {say}", page.Build().QuorateDetail);
    }

    [Theory]
    [InlineData(Verdict.Alive, Ports.Api.VmState.Active, "")]
    [InlineData(Verdict.AgentSilent, Ports.Api.VmState.Active, "not confirmed: the agent of applejack is down")]
    [InlineData(Verdict.Silent, Ports.Api.VmState.Waiting, "applejack is silent: it fails over when applejack is proven off")]
    [InlineData(
        Verdict.PoweredOff,
        Ports.Api.VmState.Waiting,
        "applejack is reported off: it fails over when applejack is proven off")]
    public void A_vm_is_not_shown_as_running_when_its_host_is_gone(Verdict verdict, Ports.Api.VmState state, string reason)
    {
        var vm = new VmName("mail");
        var site = PowerOnly.Site(Host, "192.0.2.7").With(Host, h => h with { Joined = new Incarnation(1), Admitted = new Incarnation(1) });
        var config = new VmConfig(0, 64, true, [], 3, default, default, "", "");
        site = site with { Config = site.Config with { Vms = site.Config.Vms.Add(vm, config) } };
        site = site.With(vm, v => v with { Owner = new Owner(Host, new Incarnation(1)), Active = true });
        var member = Seeing(site, v => v with { Peers = v.Peers.Add(Host, PeerView.Unheard with { Verdict = verdict }) });
        var seen = Assert.Single(member.Build().Vms);
        Assert.Equal((state, "applejack", reason), (seen.State, seen.Host, seen.Reason));
    }

    /// <summary>The chassis says why, and that stood in the history alone, while the host was called ready to be fenced.</summary>
    [Fact]
    public void Where_a_host_cannot_be_switched_off_the_alarm_says_what_its_device_answers()
    {
        const string reason = "the device refused: the user may not switch this slot";
        var request = new FenceRequest(new Epoch(5), new Incarnation(1), Self, null, 2, null, null, 3, 4, 0, 1);
        var site = PowerOnly.Site(Host, "192.0.2.7").With(Host, h => h with { Joined = new Incarnation(1), Request = request });
        site = site.With(Host, h => h with { Armed = Arming.Fingerprint(site, Host) });
        site = FenceLevels.Result(site, Host, 0, hasCut: true).Apply(site, 1);
        var readModel = new ClusterReadModel();
        Event ended = new FenceEnded(request.Number, Host, 3, true, reason) { IsRefused = true };
        var entry = new JournalEntry(1, 4, "4", Self, DateTimeOffset.UnixEpoch, "stand-down", "it ends", [], "", "", [ended]);
        readModel.Keep(entry, DateTimeOffset.UnixEpoch);
        Refusal stands = new("applejack", "applejack is still not proven off by its fence device", AlarmKind.NotProvenOff);
        readModel.Publish(
            new DecisionSnapshot(site, new JournalHead(1, 4, ""), 4, new View { Self = Self, Run = new AgentRun("run") }, [stands], null));
        var page = PageOf(readModel).Build();
        Assert.Equal($"{stands.Because}; {reason}", Assert.Single(page.Alarms).Because);
        var protection = page.Members.Single(m => m.Name == "applejack").Protection!;
        Assert.Equal((false, $"it could not be powered off: {reason}"), (protection.Ready, protection.Detail));
    }

    private static StatusBuilder Seeing(ClusterState state, Func<View, View> view)
    {
        var readModel = new ClusterReadModel();
        readModel.Publish(
            new DecisionSnapshot(state, new JournalHead(1, 3, ""), 3, view(new View { Self = Self, Run = new AgentRun("run") }), [], null));
        return PageOf(readModel);
    }

    private static StatusBuilder PageOf(ClusterReadModel readModel) => new(
        new MemberIdentity(Self, "pony", true, new BootId(""), new AgentRun("run"), [], "", "0"), readModel,
        () => new HeartbeatCounters(0, 0, 0, 0, new Dictionary<BeatRefusal, long>()), now => RefusalAlarms.Of(now, readModel));
}

using System.Collections.Immutable;
using ActorHa.Agent.Hooks;
using ActorHa.Agent.Quorum;
using ActorHa.Agent.Tests.Os;
using ActorHa.Core;
using ActorHa.Hooks;
using ActorHa.Ports.Api;
using ActorHa.TestKit;

namespace ActorHa.Agent.Tests.Hooks;

/// <summary>What the hypervisors' hooks find on a host is what the cluster knows.</summary>
public sealed class ManagedListWriterTests : IDisposable
{
    private const string Uuid = "5ab0c2e4-1111-4222-8333-444455556666";
    private static readonly MemberName Applejack = new("applejack");
    private static readonly MemberName Rainbowdash = new("rainbowdash");

    private readonly TempFolder folder = new();
    private readonly CancellationTokenSource stop = new();
    private readonly ClusterReadModel readModel = new();
    private readonly ManagedListWriter keeper;
    private readonly Task running;

    public ManagedListWriterTests()
    {
        keeper = new ManagedListWriter(
            Applejack, readModel, new HookFolders(At("hook"), At("permits")), [new Deaf()], TimeSpan.FromMilliseconds(20));
        running = keeper.RunAsync(stop.Token);
    }

    public void Dispose()
    {
        stop.Cancel();
        running.Wait(TimeSpan.FromSeconds(10));
        stop.Dispose();
        folder.Dispose();
    }

    [Fact]
    public async Task The_list_has_each_managed_vm_under_all_its_hypervisor_ids()
    {
        var domain = $"<domain><name>x</name><uuid>{Uuid}</uuid></domain>";
        Learn(State(Vm("mail", "libvirt", domain), Vm("lists", "proxmox", "101"), Vm("web", "qemu", "[]")));
        await HasAsync("proxmox/101", "lists\n\napplejack\n");
        await HasAsync("libvirt/mail", "mail\n\napplejack\n");
        await HasAsync($"libvirt/{Uuid}", "mail\n\napplejack\n");
        Assert.Equal(3, Directory.GetFiles(At("hook"), "*", SearchOption.AllDirectories).Length);
    }

    [Fact]
    public async Task The_list_has_the_disks_that_a_domain_writes_to()
    {
        const string Disks = "<disk><source file='/srv/mail'/></disk><disk><source file='/srv/base'/><readonly/></disk>"
            + "<disk><source protocol='rbd' name='vms/mail'><host name='mon'/></source></disk>";
        Learn(State(Vm("mail", "libvirt", $"<domain><devices>{Disks}</devices></domain>")));
        await HasAsync("libvirt/mail", "mail\n\napplejack\n\n/srv/mail\nrbd:///vms/mail\n");
    }

    [Fact]
    public async Task A_new_owner_changes_the_file_and_nothing_else()
    {
        var state = State(Vm("mail", "proxmox", "101"), Vm("lists", "proxmox", "102"));
        Learn(state);
        await HasAsync("proxmox/102", "lists\n\napplejack\n");
        var untouched = new DateTime(2026, 1, 1, 0, 0, 0, DateTimeKind.Utc);
        File.SetLastWriteTimeUtc(At("hook/proxmox/102"), untouched);
        Learn(Owned(state, "mail"));
        await HasAsync("proxmox/101", "mail\nrainbowdash\napplejack\n");
        Assert.Equal(untouched, File.GetLastWriteTimeUtc(At("hook/proxmox/102")));
    }

    [Fact]
    public async Task A_vm_that_is_taken_out_is_forgotten_once_nobody_owns_it()
    {
        var state = Owned(State(Vm("mail", "proxmox", "101"), Vm("lists", "proxmox", "102")), "mail");
        Learn(state);
        await HasAsync("proxmox/101", "mail\nrainbowdash\napplejack\n");
        var without = state with { Config = State(Vm("lists", "proxmox", "102")).Config };
        Learn(without);
        // It is written once what comes after it is.
        Learn(without = Owned(without, "lists"));
        await HasAsync("proxmox/102", "lists\nrainbowdash\napplejack\n");
        Assert.True(File.Exists(At("hook/proxmox/101")));
        Learn(without.With(new VmName("mail"), v => v with { Owner = null }));
        await Eventually.True(() => !File.Exists(At("hook/proxmox/101")), "mail is forgotten");
    }

    [Fact]
    public async Task Maintenance_lets_everybody_start_everything()
    {
        var state = State(Vm("mail", "proxmox", "101"));
        Learn(state with { Maintenance = new Maintenance("twilight", null, 1) });
        await Eventually.True(() => TextOf("permits/all") == "open\n", "all are let through");
        Learn(state with { Maintenance = new Maintenance("twilight", TimeSpan.FromHours(1), 1) });
        var now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        await Eventually.True(() => long.TryParse(TextOf("permits/all"), out var until) && until > now, "for an hour");
        Learn(state);
        await Eventually.True(() => !File.Exists(At("permits/all")), "they no longer are");
    }

    [Fact]
    public async Task States_that_a_starting_agent_replays_are_not_written_to_the_list()
    {
        Learn(State(Vm("old", "proxmox", "100")), quorate: false);
        Learn(State(Vm("mail", "proxmox", "101")));
        await HasAsync("proxmox/101", "mail\n\napplejack\n");
        Assert.False(File.Exists(At("hook/proxmox/100")));
    }

    [Fact]
    public async Task The_list_is_trusted_once_it_says_what_the_cluster_knows()
    {
        Learn(State(Vm("old", "proxmox", "100")), quorate: false);
        await Task.Delay(100);
        Assert.False(File.Exists(At("permits/trusted")));
        Learn(State(Vm("mail", "proxmox", "101")));
        await Eventually.True(() => File.Exists(At("permits/trusted")), "it is trusted");
        Assert.Equal("mail\n\napplejack\n", TextOf("hook/proxmox/101"));
    }

    [Fact]
    public async Task The_list_is_neither_emptied_nor_fresh_without_a_confirmed_configuration()
    {
        var state = State(Vm("mail", "proxmox", "101"));
        Action[] unknown = [() => Learn(ClusterState.Empty), () => Learn(State(), readOnly: "a gap"), () => Learn(State(), quorate: false)];
        foreach (var learn in unknown)
        {
            Learn(state);
            await Eventually.True(() => keeper.IsFresh, "the list is fresh");
            learn();
            Assert.False(keeper.IsFresh);
            // What is written next shows what the keeper holds for true.
            Directory.Delete(At("hook"), recursive: true);
            await HasAsync("proxmox/101", "mail\n\napplejack\n");
        }
    }

    [Fact]
    public async Task The_list_has_a_configuration_s_number_only_once_it_has_its_vms()
    {
        var state = State(Vm("mail", "proxmox", "101"));
        Learn(state with { Observation = new Observation(1) });
        await Eventually.True(() => keeper.IsFresh, "the empty list is fresh");
        // The decision loop shows its state before its turn ends.
        readModel.Publish(new DecisionSnapshot(state, new JournalHead(1, 2, "b"), 2, View(quorate: true), [], null));
        Assert.Equal(0, keeper.ConfigNumber);

        keeper.OnLoopRan();
        await Eventually.True(() => keeper.ConfigNumber == 1, "it has the number");
        Assert.Equal("mail\n\napplejack\n", TextOf("hook/proxmox/101"));
        Learn(state, quorate: false);
        Assert.Equal(0, keeper.ConfigNumber);
    }

    [Fact]
    public async Task A_failed_write_of_the_list_is_reported_and_retried()
    {
        // Also root cannot make a folder there.
        File.WriteAllText(At("hook"), "");
        Learn(State(Vm("mail", "proxmox", "101")));
        await Eventually.True(() => keeper.Fault is not null, "it is said");
        Assert.False(File.Exists(At("permits/trusted")));
        Assert.Equal("state-not-kept", Assert.Single(keeper.Alarms).Name);
        Assert.Equal(keeper.Fault, keeper.Report().Stale);
        File.Delete(At("hook"));
        await HasAsync("proxmox/101", "mail\n\napplejack\n");
        await Eventually.True(() => keeper.Fault is null, "it is over");
        Assert.Empty(keeper.Alarms);
    }

    [Fact]
    public async Task A_hypervisor_that_hangs_keeps_nobody_waiting()
    {
        var folders = new HookFolders(At("hook"), At("permits"));
        var silent = new ManagedListWriter(Applejack, readModel, folders, [new Deaf { For = TimeSpan.FromSeconds(10) }]);
        Assert.Empty(silent.Report().Hypervisors);
        await Eventually.True(() => keeper.Report().Hypervisors.Count == 1, "the other one is heard");
        Assert.Equal(new HookDto("deaf", false, false, 0, "no hook"), keeper.Report().Hypervisors[0]);
    }

    private string At(string path) => Path.Combine(folder.Path, path);

    private Task HasAsync(string file, string text) =>
        Eventually.True(() => TextOf($"hook/{file}") == text, $"{file} says {text}");

    private string TextOf(string file) => File.Exists(At(file)) ? File.ReadAllText(At(file)) : "";

    private void Learn(ClusterState state, bool quorate = true, string? readOnly = null)
    {
        readModel.Publish(new DecisionSnapshot(state, new JournalHead(1, 1, "a"), 1, View(quorate), [], readOnly));
        keeper.OnLoopRan();
    }

    private static View View(bool quorate) => new() { Self = Applejack, Run = new AgentRun("run"), Quorate = quorate };

    private static ClusterState State(params (VmName Name, VmConfig Config)[] vms) => ClusterState.Empty with
    {
        ConfigNumber = 1,
        Config = ClusterConfig.None with { Vms = vms.ToImmutableSortedDictionary(vm => vm.Name, vm => vm.Config) },
    };

    private static ClusterState Owned(ClusterState state, string vm) =>
        state.With(new VmName(vm), v => v with { Owner = new Owner(Rainbowdash, new Incarnation(1)) });

    private static (VmName Name, VmConfig Config) Vm(string name, string driver, string definition) =>
        (new VmName(name), new VmConfig(1, 1, true, [], 1, TimeSpan.Zero, TimeSpan.Zero, driver, definition));

    private sealed class Deaf : IHook
    {
        public TimeSpan For { get; init; }

        public string Driver => "deaf";

        public bool IsHere => true;

        public HookState Look(string? list)
        {
            Thread.Sleep(For);
            return new HookState(Driver, false, false, 0, "no hook");
        }

        public HookReport On(HookSettings settings, IReadOnlyList<string> without) => throw new NotSupportedException();

        public HookReport Finish(string list) => throw new NotSupportedException();

        public HookReport Off() => throw new NotSupportedException();
    }
}

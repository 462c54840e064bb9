using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Libvirt;
using ActorHa.Drivers.Storage;

namespace ActorHa.Drivers.Tests.Storage;

/// <summary>The real storage drivers of two scripted hosts, joined to the real rules. mail runs on the first host.</summary>
internal sealed class TwoHosts
{
    private static readonly MemberName East = new("east"), West = new("west");
    private static readonly VmName Mail = ScriptedHost.Vm;
    private ClusterState _state = ClusterState.Empty;

    public TwoHosts(params string[] sharedDevices)
        : this(hasRun: true, sharedDevices)
    {
    }

    /// <param name="hasRun">False for a stopped domain of the first host that has just been added.</param>
    /// <param name="sharedDevices">The disks that an operator has declared shared.</param>
    public TwoHosts(bool hasRun, params string[] sharedDevices)
    {
        var vm = new VmConfig(1, 64, true, [East, West], 3, TimeSpan.FromMinutes(10), TimeSpan.FromSeconds(30), "qemu", "[]");
        var config = ClusterConfig.None with
        {
            Hosts = ClusterConfig.None.Hosts.Add(East, new(512, [])).Add(West, new(512, [])),
            Vms = ClusterConfig.None.Vms.Add(Mail, vm with { SharedDevices = [.. sharedDevices] }),
        };
        Enter(new ConfigurationApplied(1, "sha", "text", config, "operator"));
        foreach (var host in new[] { East, West })
        {
            Enter(new AgentStarted(host, RunOf(host), "1"));
            Enter(new HostJoined(host, new(1), new(host.Value), [], ""), new HostAdmitted(host, new(1)));
        }
        Event[] started =
            [new VmAssigned(Mail, East, new(1), new(1)), new VmStarting(Mail, new(1), new(1), RunOf(East)), new VmActive(Mail, new(1), 7)];
        Enter(hasRun ? started : [new VmWanted(Mail, false, "ann"), new VmOriginFound(Mail, new(East, Mail.Value, Autostart: false))]);
    }

    public ScriptedHost Owner { get; } = new();

    public ScriptedHost Survivor { get; } = new();

    public ScriptedHost[] Hosts => [Owner, Survivor];

    /// <summary>Whether the second host's hypervisor had a definition of the domain too.</summary>
    public bool IsDefinedOnBoth { get; init; }

    /// <summary>What a host's hypervisor hands to its storage drivers.</summary>
    public Func<ScriptedHost, VmStorageParts> Disks { get; set; } = _ => VmStorageParts.None;

    public void IsDomain(string disk, string os = "") =>
        HasDefinition($"<domain type='kvm'><name>mail</name><os>{os}</os><devices>{disk}</devices></domain>");

    /// <param name="domain">The cluster's definition.</param>
    /// <param name="ownersDefinitions">The folder in which the first host's libvirt keeps its own.</param>
    public void HasDefinition(string domain, string ownersDefinitions = "/nowhere") => Disks = host =>
    {
        var options = new LibvirtOptions { DefinitionDirectory = host == Owner ? ownersDefinitions : "/nowhere" };
        return new DomainStorage(options, NameOf(host), new()).StorageOf(Mail, domain, host.Volumes);
    };

    /// <summary>Both hosts look and record. Returns what failover-would-fail would say about the disks; null = nothing.</summary>
    public async Task<string?> WarningAsync()
    {
        await LookAsync(Owner);
        var view = await LookAsync(Survivor);
        return NewestData.Of(_state, Mail, West) is { IsYes: false } data ? data.Reason : DiskClaims.Lacks(_state, view, Mail);
    }

    /// <summary>Why a host would not get the VM; null = it would.</summary>
    public string? ObstacleOn(ScriptedHost host) => NewestData.Of(_state, Mail, NameOf(host)) is { IsYes: false } data ? data.Reason : null;

    /// <summary>An operator stops the VM.</summary>
    public void Stop() => Enter(new VmWanted(Mail, false, "ann"), new VmReleased(Mail, new(1), false));

    /// <summary>An operator accepts a host's disks.</summary>
    public void UseCopyOn(ScriptedHost host) =>
        Enter([.. CommandDecider.Decide(_state, ViewOf(host), new UseCopy(Mail, NameOf(host), "ann")).Events]);

    /// <summary>Why a host's start would be refused if it got the VM now; null = it would start.</summary>
    public async Task<string?> RefusalAsync(ScriptedHost host)
    {
        var s = _state.Evolve([new VmReleased(Mail, new(1), false), new VmAssigned(Mail, NameOf(host), new(1), new(2))], _state.Index + 1);
        var facts = await FactsAsync(host);
        if (await host.PrepareAsync(Disks(host)) is { } obstacle) return obstacle.Why;
        var claim = CommandDecider.Decide(s, ViewOf(host), new ClaimDisks(Mail, facts, "actorha"));
        return claim.Acts || claim.IsAlreadySo ? null : claim.Because;
    }

    private static AgentRun RunOf(MemberName host) => AgentRun.Of(Readers.Today, host.Value);

    private MemberName NameOf(ScriptedHost host) => host == Owner ? East : West;

    private View ViewOf(ScriptedHost host) =>
        new() { Self = NameOf(host), Run = RunOf(NameOf(host)), Boot = new(NameOf(host).Value), Quorate = true };

    private async Task<DiskFacts> FactsAsync(ScriptedHost host)
    {
        host.Forget();
        return await host.LookAsync(Disks(host)) with { AsOf = _state.Index };
    }

    private async Task<View> LookAsync(ScriptedHost host)
    {
        var view = ViewOf(host) with { Storage = ImmutableSortedDictionary<VmName, DiskFacts>.Empty.Add(Mail, await FactsAsync(host)) };
        var described = new VmDescription(Mail, 0, null, "") { Origin = new(view.Self, Mail.Value, Autostart: false) };
        if (IsDefinedOnBoth) view = view with { Described = view.Described.Add(Mail, described) };
        if (_state.Owns(view.Self, Mail))
            view = view with { Vms = view.Vms.Add(Mail, new(VmCondition.Running, new(1), Order: 0, Pid: 7, "", Since: default)) };
        for (var entries = 0; ClusterDecider.Decide(_state, view).Next is { } next; entries++)
        {
            Assert.True(entries < 20, $"the rules do not come to an end: {next.Because}");
            Enter([.. next.Events]);
        }
        return view;
    }

    private void Enter(params Event[] events) => _state = _state.Evolve(events, _state.Index + 1);
}

using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace ActorHa.Core;

/// <summary>
/// A host records a new boot. That proves that all its earlier boots have ended (rule 7), and resolves a request against them. It may own
/// VMs and fence only after <see cref="HostAdmitted"/>.
/// </summary>
public sealed record HostJoined(MemberName Host, Incarnation Incarnation, BootId Boot, ImmutableArray<string> Macs, string CanSleep) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => Incarnation <= s.Host(Host).Joined
        ? s
        : s.With(Host, h => h with
        {
            Boot = Boot,
            Joined = Incarnation,
            Macs = Macs,
            CanSleep = CanSleep,
            Request = h.Request is { } r && r.Incarnation < Incarnation ? null : h.Request,
            Announced = null,
            Refuted = h.Refuted.Clear(),
            Spoke = 0,
            PowerOn = null,
            Watchdog = null,
            SwitchedOff = null,
            Cut = h.Cut?.AfterJoin(),
            Drill = h.Drill is { Off: > 0 } d ? d with { Joined = index } : h.Drill,
            // Its hypervisor may have started VMs at boot, so the host must look for them again before anybody starts one.
            Reported = s.Config.Vms.Any(vm => vm.Value.HasOtherStarters) ? Math.Min(h.Reported, s.Restored) : h.Reported,
        });
}

/// <summary>The host may own VMs, request fences and count as the survivor (rule 10).</summary>
public sealed record HostAdmitted(MemberName Host, Incarnation Incarnation) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Host(Host).Joined != Incarnation
        ? s
        : s.With(Host, h => h with
        {
            Admitted = Incarnation,
            OpenSwitches = [],
            Cut = null,
            Leaving = false,
            IsRebooting = false,
            Drill = h.Drill is { Joined: > 0 } d ? d with { Admitted = index } : h.Drill,
        });
}

/// <summary>
/// A new agent process runs on a member, which ends an announced stop. It may request the fencing of a host that has refuted its
/// predecessor's request.
/// </summary>
public sealed record AgentStarted(MemberName Member, AgentRun Run, string Version) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index)
    {
        var next = s with { Agents = s.Agents.SetItem(Member, Run) };
        // Only the previous process missed those heartbeats. Otherwise this one could never fence a host that it has not heard.
        foreach (var (host, h) in s.Hosts)
            if (h.Refuted.ContainsKey(Member)) next = next.With(host, o => o with { Refuted = o.Refuted.Remove(Member) });
        return next.Hosts.ContainsKey(Member)
            ? next.With(Member, h => h with { Announced = null, Leaving = false, IsRebooting = false })
            : next;
    }
}

/// <summary>An agent will stop and be back within a time: nothing happens to its host until then, unless its power is lost.</summary>
public sealed record AgentStopAnnounced(MemberName Member, TimeSpan Within) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Hosts.ContainsKey(Member)
        ? s.With(Member, h => h with { Announced = new AnnouncedStop(Within, index) })
        : s;
}

/// <summary>The host is being shut down in an orderly way: its VMs leave it, it gets none (CASES.md, 8).</summary>
public sealed record HostLeaving(MemberName Host, Incarnation Incarnation) : Event
{
    /// <summary>See <see cref="HostState.IsRebooting"/>.</summary>
    [Since("0.8.0")]
    public bool IsReboot { get; init; }

    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.Host(Host).Joined != Incarnation
        ? s
        : s.With(Host, h => h with { Leaving = true, IsRebooting = IsReboot, Cut = h.OpenCut });
}

/// <summary>The host was healthy for a whole window, or an operator released it: its fence count is reset.</summary>
public sealed record HostReleased(MemberName Host, string By) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.With(Host, h => h with { Fences = 0 });
}

/// <summary>A configuration was applied; its number is one more than the one before.</summary>
public sealed record ConfigurationApplied(
    long Number,
    string Sha256,
    [property: JsonConverter(typeof(LongTextConverter))] string Text,
    ClusterConfig Config,
    string Operator) : Event
{
    /// <summary>Whether to note which VMs run with an older definition. Set only if this configuration changes that.</summary>
    [Since("0.2.0")]
    public bool NotesOlder { get; init; }

    /// <summary>Set if only the change is stored. <see cref="ConfigPatch.Expand"/> then gives the whole configuration.</summary>
    [Since("0.5.0")]
    public ConfigPatch? Patch { get; init; }

    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index)
    {
        if (Number != s.ConfigNumber + 1) return s;
        if (Patch is not null) return ConfigPatch.Expand(s, this)?.Apply(s, index) ?? s;
        var others = Config.Vms.Any(vm => vm.Value.HasOtherStarters);
        // A host that is added after all have reported counts as new. It need not report, except on VMs that others can start.
        var reported = s.Restored > 0 && HostReports.Awaited(s) is null ? (others ? s.Restored : index) : 0;
        var known = NotesOlder ? OlderDefinitions.Note(s, Config) : s.Vms;
        var added = Config.Hosts.Keys.Where(h => !s.Config.Hosts.ContainsKey(h)).ToList();
        var withNewStarters = Config.Vms.Where(vm => HasNewStarters(s, vm.Key, vm.Value)).Select(vm => vm.Key);
        return s with
        {
            ConfigNumber = Number,
            ConfigSha256 = Sha256,
            ConfigText = Text,
            Config = others ? Filled(s) : Config,
            Hosts = s.Hosts.SetItems(added.Select(h => KeyValuePair.Create(h, s.Host(h) with { Reported = Math.Max(s.Host(h).Reported, reported) }))),
            Vms = known
                .RemoveRange(s.Vms.Where(v => v.Value.Owner is null && v.Value.Stray is null && !Config.Vms.ContainsKey(v.Key)).Select(v => v.Key))
                .SetItems(withNewStarters.Select(vm =>
                    KeyValuePair.Create(vm, HasLeft(s, vm) ? New(s, vm, index) : known[vm] with { Added = index })))
                .AddRange(Config.Vms.Keys.Where(v => !s.Vms.ContainsKey(v)).Select(v => KeyValuePair.Create(v, New(s, v, index)))),
        };
    }

    /// <summary>The configuration, completed with what the hypervisors have reported about its VMs.</summary>
    private ClusterConfig Filled(ClusterState s) =>
        Config with { Vms = Config.Vms.ToImmutableSortedDictionary(vm => vm.Key, vm => VmDescribed.Fill(vm.Value, s.Vm(vm.Key))) };

    /// <summary>A VM that changes to a driver with other starters may already be running under it, like a new VM.</summary>
    private static bool HasNewStarters(ClusterState s, VmName vm, VmConfig config) =>
        config.HasOtherStarters
        && s.Vms.ContainsKey(vm)
        && s.Config.Vms.GetValueOrDefault(vm)?.Driver != config.Driver;

    /// <summary>Whether it was removed and has been released. Any process of it is then unmanaged, as for a new VM.</summary>
    private static bool HasLeft(ClusterState s, VmName vm) =>
        !s.Config.Vms.ContainsKey(vm) && s.Vm(vm) is { Owner: null, Stray: null };

    /// <summary>A VM that may run somewhere before it was ever started by the cluster is looked for on each host first.</summary>
    private VmState New(ClusterState s, VmName vm, long index) =>
        s.Restored > 0 || Config.Vms[vm].HasOtherStarters || s.GivenBack.GetValueOrDefault(vm)?.Release is not null
            ? VmState.New with { Added = index }
            : VmState.New;
}

/// <summary>Maintenance begins: nothing is started, stopped or fenced until it ends.</summary>
public sealed record MaintenanceBegan(string Operator, TimeSpan? For) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s with { Maintenance = new Maintenance(Operator, For, index) };
}

/// <summary>Maintenance ends.</summary>
public sealed record MaintenanceEnded(string By) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s with { Maintenance = null };
}

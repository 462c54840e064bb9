using System.Collections.Immutable;
using ActorHa.Core;

namespace ActorHa.Agent.Tests.Notifications;

/// <summary>A journal and its state. At first, both hosts are up, and applejack runs mail and lists.</summary>
internal sealed class JournalStory
{
    public static readonly MemberName Applejack = new("applejack"), Rainbowdash = new("rainbowdash");
    public static readonly VmName Mail = new("mail"), Lists = new("lists");
    private static readonly AgentRun Run = new("run");
    private readonly List<JournalEntry> _unread = [];

    public JournalStory(params string[] moreVms)
    {
        var vms = moreVms.Select(vm => new VmName(vm)).Concat([Mail, Lists]).ToList();
        var config = new VmConfig(0, 64, true, [], 3, TimeSpan.Zero, TimeSpan.Zero, "qemu", "[]");
        State = ClusterState.Empty with
        {
            Config = ClusterConfig.None with
            {
                Vms = vms.ToImmutableSortedDictionary(vm => vm, _ => config),
                Notify = ClusterConfig.None.Notify.Add("ops", Channel.Of("command")),
            },
        };
        Boots(Applejack);
        Boots(Rainbowdash);
        foreach (var vm in vms) Starts(vm, Applejack);
        Unread();
    }

    public ClusterState State { get; private set; }

    public long Index { get; private set; }

    public DateTimeOffset Now { get; set; } = new(2026, 1, 2, 12, 0, 0, TimeSpan.Zero);

    /// <summary>The entries since the last call.</summary>
    public IReadOnlyList<JournalEntry> Unread()
    {
        JournalEntry[] entries = [.. _unread];
        _unread.Clear();
        return entries;
    }

    public void Record(MemberName who, string because, params Event[] events)
    {
        _unread.Add(new JournalEntry(1, ++Index, "id", who, Now, "rule", because, [], "", "", [.. events]));
        State = State.Evolve(_unread[^1]);
    }

    public void Boots(MemberName host)
    {
        var life = State.Host(host).Joined.Next();
        Record(host, $"{host} joined", new HostJoined(host, life, new BootId($"{life}"), [], ""), new AgentStarted(host, Run, "0.3.0"));
    }

    public void IsFenced(MemberName host, bool wasOff = true, string? orderedBy = null)
    {
        var (request, life) = (State.LastEpoch.Next(), State.Host(host).Joined);
        Event[] switching = wasOff ? [new FenceSwitching(request, host, Rainbowdash, Run)] : [];
        var requested = new FenceRequested(request, host, life, Rainbowdash, orderedBy) { Silence = TimeSpan.FromSeconds(2) };
        Record(Rainbowdash, $"{host} is silent", [requested, .. switching]);
        Record(Rainbowdash, $"{host} is proven off", new HostFenced(request, host, life, new Proof(Proof.Device, [])));
    }

    /// <summary>Half a second later, the VM runs on this host.</summary>
    public void Starts(VmName vm, MemberName host)
    {
        if (!State.Owns(host, vm)) Record(host, "", new VmAssigned(vm, host, State.Host(host).Joined, State.LastEpoch.Next()));
        Now += TimeSpan.FromSeconds(0.5);
        Record(host, "", new VmActive(vm, State.Vm(vm).Epoch, 7));
    }

    /// <summary>The VM gets a probe, which has answered.</summary>
    public void IsProbed(VmName vm)
    {
        var health = new HealthConfig { Probes = new HealthConfig().Probes.Add("agent", new(ProbeKind.GuestAgent, "")) };
        State =
            State with { Config = State.Config with { Vms = State.Config.Vms.SetItem(vm, State.Config.Vms[vm] with { Health = health }) } };
        Answers(vm, 0);
    }

    public void Answers(VmName vm, double secondsLater)
    {
        Now += TimeSpan.FromSeconds(secondsLater);
        Record(State.Vm(vm).Owner!.Host, "", new GuestAnswered(vm, State.Vm(vm).Epoch, "", null));
    }

    public void Fails(VmName vm) => Record(State.Vm(vm).Owner!.Host, $"{vm} has ended", new VmFailed(vm, State.Vm(vm).Epoch, "code 1"));

    public void ShutsDown(MemberName host, VmName? killed = null)
    {
        Record(host, $"{host} is being shut down", new HostLeaving(host, State.Host(host).Joined));
        foreach (var (vm, state) in State.Vms.Where(vm => State.Owns(host, vm.Key)))
        {
            Record(host, "", new VmStopping(vm, state.Epoch, Run, "shutdown"));
            Record(host, "", new VmReleased(vm, state.Epoch, GaveUp: false) { WasKilled = vm == killed });
        }
    }
}

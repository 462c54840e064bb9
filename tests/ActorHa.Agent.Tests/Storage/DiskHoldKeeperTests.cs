using System.Collections.Immutable;
using ActorHa.Agent.Storage;
using ActorHa.Agent.Tests.Fencing;
using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.TestKit;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorHa.Agent.Tests.Storage;

/// <summary>A host holds a replicated VM's disks while another host's copy is outdated.</summary>
public sealed class DiskHoldKeeperTests
{
    private static readonly MemberName Self = new("applejack"), Other = new("rainbowdash");
    private static readonly VmName Mail = new("mail");
    private readonly FakeTimeProvider _time = new();
    private readonly Pool _pool = new();
    private readonly DiskHoldKeeper _keeper;
    private ClusterState _state;
    private bool _isQuorate = true;

    public DiskHoldKeeperTests()
    {
        _keeper = new(Self, _pool, () => _isQuorate ? _state : null, _time, NullLogger.Instance);
        var site = PowerOnly.Site(Self, "192.0.2.7");
        var mail = new VmConfig(0, 64, true, [], 3, default, default, "", "") { Definition = "101" };
        var hosts = site.Config.Hosts.SetItem(Other, site.Config.Hosts[Self]);
        var config = site.Config with { Hosts = hosts, Vms = site.Config.Vms.Add(Mail, mail) };
        _state = site with { Config = config, Vms = site.Vms.Add(Mail, new()) };
        Enter(new VmReplicationBegan(Mail, Self, null), new VmCopyOutdated(Mail, Other, "1", []));
    }

    [Fact]
    public async Task The_disks_are_held_once_and_released_when_the_other_copy_is_kept()
    {
        await LookAsync(afterSeconds: 0);
        await LookAsync(afterSeconds: 61);
        Assert.Equal((1, true), (_pool.Holds, _pool.IsHeld));

        Enter(new VmCopyOutdated(Mail, Other, null, []));
        await LookAsync(afterSeconds: 1);
        Assert.False(_pool.IsHeld);
    }

    [Fact]
    public async Task A_hold_ends_when_its_vm_leaves_the_configuration_but_not_without_a_majority()
    {
        await LookAsync(afterSeconds: 0);
        _state = _state with { Config = _state.Config with { Vms = _state.Config.Vms.Remove(Mail) } };

        _isQuorate = false;
        await LookAsync(afterSeconds: 61);
        Assert.True(_pool.IsHeld);

        _isQuorate = true;
        await LookAsync(afterSeconds: 1);
        Assert.False(_pool.IsHeld);
    }

    [Fact]
    public async Task The_hold_of_unsent_writes_outlasts_the_release_of_their_vm()
    {
        Enter(new VmReplicationBegan(Mail, Other, null), new VmCopyOutdated(Mail, Self, "1", []));
        await LookAsync(afterSeconds: 0);

        var copies = ImmutableSortedDictionary<MemberName, string>.Empty.Add(Self, "1");
        Enter(new UnsentWritesNoted(new("proxmox", "101", copies) { Source = Other }), new VmReplicationEnded(Mail));
        _state = _state with { Config = _state.Config with { Vms = _state.Config.Vms.Remove(Mail) } };
        await LookAsync(afterSeconds: 61);

        Assert.True(_pool.IsHeld);
    }

    [Fact]
    public async Task A_hold_that_fails_is_an_alarm_until_a_repetition_succeeds()
    {
        _pool.IsFull = true;
        await LookAsync(afterSeconds: 0);
        Assert.Equal("replication", Assert.Single(_keeper.Alarms).Name);

        _pool.IsFull = false;
        await LookAsync(afterSeconds: 61);
        Assert.Equal((true, false), (_pool.IsHeld, _keeper.Alarms.Any()));
    }

    private void Enter(params Event[] events) => _state = _state.Evolve([.. events], _state.Index + 1);

    private Task LookAsync(int afterSeconds)
    {
        _time.Advance(TimeSpan.FromSeconds(afterSeconds));
        return _keeper.LookAsync(CancellationToken.None);
    }

    private sealed class Pool : IHoldsDisks
    {
        public bool IsFull { get; set; }

        public bool IsHeld { get; private set; }

        public int Holds { get; private set; }

        public Task HoldDisksAsync(VmDefinition definition, CancellationToken cancel)
        {
            if (IsFull) throw new IOException("out of space");
            (IsHeld, Holds) = (true, Holds + 1);
            return Task.CompletedTask;
        }

        public Task EndHoldsAsync(Func<string, bool> isNeeded, CancellationToken cancel)
        {
            IsHeld &= isNeeded("101");
            return Task.CompletedTask;
        }
    }
}

using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation.Everyday;

/// <summary>What an everyday event can do to a site, with or without ActorHa. Members are named by their numbers.</summary>
public sealed class SiteControls(WorldModel world, EverydaySite site)
{
    /// <summary>The number of the witness.</summary>
    public const int Witness = 2;

    /// <summary>Seconds from a host's power-on until its services start.</summary>
    public const int HostBoot = 120;

    /// <summary>The same for the witness.</summary>
    public const int WitnessBoot = 30;

    /// <summary>Seconds from a guest's start until it serves its users.</summary>
    public const int GuestBoot = 60;

    private readonly HashSet<SimMember> _withoutLink = [];
    private readonly HashSet<SimMember> _withoutEtcd = [];
    private readonly HashSet<int> _crashing = [];
    private bool _isStorageDown;
    private Action<SiteControls>? _lastingFault;

    /// <summary>The world.</summary>
    public WorldModel World => world;

    /// <summary>How many of the event's steps are still to come.</summary>
    public int PendingSteps { get; private set; }

    /// <summary>The steps that are still to come are left out, so every fault stays.</summary>
    public bool IsAbandoned { get; set; }

    /// <summary>Whether a cable joins the hosts, and works.</summary>
    public bool HasDirectCable { get; private set; } = site.HasSecondLink;

    /// <summary>Whether a member could vote if the site had ActorHa.</summary>
    public bool HasEtcd(SimMember member) => !_withoutEtcd.Contains(member);

    /// <summary>Causes a fault, and again after each later step, which may have undone it.</summary>
    public void KeepFault(Action<SiteControls> inflict)
    {
        _lastingFault = inflict;
        inflict(this);
    }

    /// <summary>The cable between the hosts fails.</summary>
    public void CutDirectCable()
    {
        HasDirectCable = false;
        world.Network.Unplug(world.Hosts[0], Network.Second);
    }

    /// <summary>A member's etcd ends, and its agent runs on.</summary>
    public void EndEtcd(int member)
    {
        _withoutEtcd.Add(world.Members[member]);
        world.Members[member].EtcdUp = false;
    }

    /// <summary>From now on, a member's etcd is up for only 10 s in each minute.</summary>
    public void KeepCrashingEtcd(int member)
    {
        if (_crashing.Add(member)) Crash();

        void Crash()
        {
            EndEtcd(member);
            world.Time.After(TimeSpan.FromSeconds(50), Start);
        }

        void Start()
        {
            // No member can know that it will return.
            if (IsAbandoned) return;
            StartEtcd(member);
            world.Time.After(TimeSpan.FromSeconds(10), Crash);
        }
    }

    /// <summary>A member's disk needs 8 s for each sync, which is too long for a vote.</summary>
    public void SlowDisk(int member)
    {
        _withoutEtcd.Add(world.Members[member]);
        world.Journal.SlowDisk(world.Members[member], TimeSpan.FromSeconds(8));
    }

    /// <summary>A member's machine.</summary>
    public SimMachine Machine(int member) => world.Members[member].Machine;

    /// <summary>Whether the site's users can reach this member.</summary>
    public bool HasLink(SimMember member) => !_withoutLink.Contains(member);

    /// <summary>Does a step later.</summary>
    public void After(double seconds, Action step)
    {
        PendingSteps++;
        world.Time.After(TimeSpan.FromSeconds(seconds), () =>
        {
            PendingSteps--;
            if (!IsAbandoned) step();
            _lastingFault?.Invoke(this);
        });
    }

    /// <summary>Begins a fault now, and ends it after this time.</summary>
    public void For(double seconds, Action<bool> setFault)
    {
        setFault(true);
        After(seconds, () => setFault(false));
    }

    /// <summary>A member's main link is down for this time.</summary>
    public void DropLink(int member, double seconds) => For(seconds, isDown =>
    {
        if (isDown) _withoutLink.Add(world.Members[member]);
        else _withoutLink.Remove(world.Members[member]);
        world.Heal();
        foreach (var cut in _withoutLink) world.Network.Unplug(cut, LinkConfig.Main);
        FollowStorage();
    });

    /// <summary>The shared storage answers nobody for this time.</summary>
    public void StopStorage(double seconds) => For(seconds, isDown =>
    {
        _isStorageDown = isDown;
        FollowStorage();
    });

    /// <summary>The switch is away for this time, and one member's port for 30 s more.</summary>
    public void RestartSwitch(int latePort, double seconds)
    {
        foreach (var member in world.Members) DropLink(member.Number, member.Number == latePort ? seconds + 30 : seconds);
    }

    /// <summary>A member's processes stand still for this time.</summary>
    public void Stall(int member, double seconds)
    {
        if (!Machine(member).Runs) return;
        Machine(member).Freeze();
        After(seconds, Machine(member).Thaw);
    }

    /// <summary>A member's agent is down for this time.</summary>
    public void CrashAgent(int member, double seconds)
    {
        world.Members[member].KillAgent();
        After(seconds, () => Machine(member).OnRunning(world.Members[member].StartAgent));
    }

    /// <summary>A member's etcd is down for this time.</summary>
    public void StopEtcd(int member, double seconds)
    {
        EndEtcd(member);
        After(seconds, () => StartEtcd(member));
    }

    /// <summary>A clean reboot, whose boot takes this time.</summary>
    public void Reboot(int member, double seconds)
    {
        Machine(member).BootTime = TimeSpan.FromSeconds(seconds);
        ShutDown(member, () => BootIfSupplied(member), isReboot: true);
    }

    /// <summary>A member's cord is out for this time.</summary>
    public void PullCord(int member, double seconds) => For(seconds, isOut => Machine(member).Supply.SetCord(!isOut));

    /// <summary>The mains fail, and return to each member after its own time.</summary>
    public void FailPower(Func<int, double> secondsOf)
    {
        foreach (var member in world.Members) For(secondsOf(member.Number), isOut => member.Machine.Supply.SetMains(!isOut));
    }

    /// <summary>The machine is reset, and boots.</summary>
    public void Crash(int member)
    {
        Machine(member).PowerOff(fence: false);
        Machine(member).PowerOn();
    }

    /// <summary>The machine is shut down and unplugged, and is connected again so long after the shutdown began.</summary>
    public void TakeAway(int member, double seconds)
    {
        ShutDown(member, () => Machine(member).Supply.SetCord(isIn: false));
        After(seconds, () => Machine(member).Supply.SetCord(isIn: true));
    }

    /// <summary>
    /// A clean shutdown, in the order of the agent's <c>GracefulStop</c>. The host is off at most <paramref name="offWithin"/> seconds
    /// after it has handed its guests over.
    /// </summary>
    public void ShutDown(int number, Action whenOff, double offWithin = 1, bool isReboot = false)
    {
        var member = world.Members[number];
        member.Tell(new StopBegun());
        member.Command(new LeaveHost("system") { IsReboot = isReboot });
        Wait(secondsLeft: 90);

        void Wait(double secondsLeft) => After(offWithin, () =>
        {
            if (secondsLeft > 0 && (IsHandingOver(member) || member.Machine.Frozen))
            {
                Wait(secondsLeft - offWithin);
                return;
            }
            member.Machine.EndAll(spared: []);
            member.Machine.PowerOff(fence: false);
            whenOff();
        });
    }

    private void StartEtcd(int member)
    {
        _withoutEtcd.Remove(world.Members[member]);
        world.Members[member].EtcdUp = true;
    }

    private void BootIfSupplied(int member)
    {
        if (Machine(member).Supply.IsLive) Machine(member).PowerOn();
    }

    private static bool IsHandingOver(SimMember member) =>
        member.Mind is { View.Quorate: true, State: var s }
        && s.Vms.Keys.Any(vm => s.Owns(member.Name, vm) || ZfsReplicaHosts.IsToSend(s, vm, member.Name));

    private void FollowStorage()
    {
        foreach (var host in world.Hosts)
        {
            var isCutOff = site.Storage == SiteStorage.Nfs && !HasLink(host);
            host.Machine.StorageStalls = _isStorageDown || isCutOff;
        }
    }
}

using ActorHa.Core;
using ActorHa.World;
using static ActorHa.Simulation.Reference.Coincidences;

namespace ActorHa.Simulation.Reference;

/// <summary>The <see cref="Coincidences"/> in which a replicated guest could lose writes.</summary>
internal static class ReplicaCoincidences
{
    /// <summary>By then a guest that waits for no host runs on its replica.</summary>
    private const double Failover = 50;

    /// <summary>By then a host has its agent again, on any site.</summary>
    private const double Return = 150;

    public static readonly Coincidence[] All =
    [
        Of("a host hangs at its last allowed fence", 330, HangIntoQuarantine),
        Of("a plug gives a host its power back late", 330, GivePowerBackLate),
        Of("a dead host's power-on waits for the QDevice", 330, PowerOnWithoutQDevice),
        Of("a host imports its pool late", 330, ImportThePoolLate),
        Of("a host that is lost has sent with a clock that is far ahead", 240, SendWithAClockFarAhead),
        Of("a destroyed guest's volumes lie in the place of a replica", 110, LeaveForeignVolumes),
        Of("a replica lacks a disk, and its pool has no room", 100, LoseADiskInAFullPool),
        Of("the old host returns before a guest has run on its replica", 330, ReturnBeforeTheFirstRun),
        Of("people send to a host that has no room for its unsent writes", 380, SendOverUnsentWrites),
        Of("a renamed copy has the room that a second failover needs", 620, FailOverBesideARenamedCopy),
    ];

    /// <summary>These guests wait for their hosts in several ways, so no host stays lost afterwards.</summary>
    private static Coincidence Of(string name, double seconds, Action<Script, SimReplication> play) =>
        new(name, seconds, site => site.Definition.HasReplicas, s =>
        {
            if (SimReplication.Of(s.World, s.Vm) is { } replication && s.Config.Vms.ContainsKey(s.Vm)) play(s, replication);
        }, NeedsAllMembers: true);

    private static ClusterConfig WithWait(Script s, double seconds)
    {
        var guest = s.Config.Vms[s.Vm] with { MaxDataLoss = TimeSpan.FromMinutes(10), WaitForHost = TimeSpan.FromSeconds(seconds) };
        return s.Config with { Vms = s.Config.Vms.SetItem(s.Vm, guest) };
    }

    private static void HangIntoQuarantine(Script s, SimReplication replication)
    {
        s.Apply(s.Config with { Policies = s.Config.Policies with { MaxFences = 1 } });
        s.After(1, () => Begin(s, "hung", replication.Home));
    }

    private static void GivePowerBackLate(Script s, SimReplication replication)
    {
        var host = replication.Home;
        s.Apply(WithWait(s, s.Pick(60, 180)));
        s.After(1, () => Begin(s, "hung", host));
        s.World.OnStep += SilenceAfterTheProof;
        s.AtTheEnd(() => s.World.OnStep -= SilenceAfterTheProof);

        void SilenceAfterTheProof(SimMember by, StepKind step, bool isBefore, string what)
        {
            if (s.World.Journal.State.Host(host.Name).SwitchedOff is null) return;
            s.World.OnStep -= SilenceAfterTheProof;
            Begin(s, "chassis silent", host, seconds: 30 + s.UpTo(120));
        }
    }

    /// <summary>The host's meter shows nothing of the power-on.</summary>
    private static void PowerOnWithoutQDevice(Script s, SimReplication replication)
    {
        Begin(s, "QDevice dead", replication.Home, seconds: 60 + s.UpTo(100));
        s.After(10, () => Begin(s, "cord pulled", replication.Home));
    }

    private static void ImportThePoolLate(Script s, SimReplication replication)
    {
        var machine = replication.Home.Machine;
        s.Apply(WithWait(s, s.Pick(0, 180)));
        s.After(1, () =>
        {
            Begin(s, "quick reboot", replication.Home);
            machine.LacksPool = true;
        });
        s.After(20 + s.UpTo(s.Pick(30, 280)), () => machine.LacksPool = false);
        s.AtTheEnd(() => machine.LacksPool = false);
    }

    private static void SendWithAClockFarAhead(Script s, SimReplication replication)
    {
        var host = replication.Home;
        s.Apply(WithWait(s, 0));
        host.Machine.WallError = TimeSpan.FromSeconds(40 + s.UpTo(s.Pick(60, 1200)));
        replication.RunNow();
        s.After(120 + s.UpTo(60), () => Begin(s, "cord pulled", host));
    }

    private static void LeaveForeignVolumes(Script s, SimReplication replication)
    {
        var (host, other) = (replication.Home, s.World.OtherHost(replication.Home, salt: 0));
        s.Apply(WithWait(s, 0));
        replication.LeaveForeign(other);
        s.After(40, () => Begin(s, "cord pulled", host));
        s.AtTheEnd(() => replication.RemoveForeign(other));
    }

    private static void LoseADiskInAFullPool(Script s, SimReplication replication)
    {
        var (job, other) = (replication.Jobs[0], s.World.OtherHost(replication.Home, salt: 0));
        job.Switch(on: false, isByPeople: true);
        s.After(5, () =>
        {
            replication.PoolOf(other).Disks[1] = null;
            s.AtTheEnd(s.World.Storage.Zfs.LeaveRoom(other, volumes: 1));
            replication.FailsAfter = 0;
            job.Switch(on: true, isByPeople: true);
        });
        s.After(30, replication.Mend);
        s.AtTheEnd(replication.Mend);
    }

    private static void ReturnBeforeTheFirstRun(Script s, SimReplication replication)
    {
        var (host, other) = (replication.Home, s.World.OtherHost(replication.Home, salt: 0));
        s.Apply(WithWait(s, 0));
        s.After(1, () => Begin(s, "cord pulled", host, Failover + s.UpTo(20)));
        s.When(() => replication.Home == other, () => s.Meanwhile(other.Machine.CannotStart, s.Vm), tries: 30_000, every: 0.002);
    }

    private static void SendOverUnsentWrites(Script s, SimReplication replication)
    {
        var host = replication.Home;
        s.Apply(WithWait(s, 0));
        s.AtTheEnd(s.World.Storage.Zfs.LeaveRoom(host, volumes: 1));
        s.After(5, () => Begin(s, "cord pulled", host, Failover));
        s.After(Failover + Return + 30, s.Pick(Migrate, () => EnableAfter(Unprotect), () => EnableAfter(Release)));

        void Migrate()
        {
            s.Task(TaskScript.Shutdown, seconds: 5);
            s.After(30, () => s.Task(TaskScript.Migrate, seconds: 20));
        }

        void EnableAfter(Action step)
        {
            step();
            s.After(20, () => replication.Jobs[0].Switch(on: true, isByPeople: true));
        }

        void Unprotect() => Begin(s, "unprotect", host);

        void Release() => ConfigEdits.TakeOutAndBringBack(s, after: 100);
    }

    /// <summary>The old host has lost its snapshots, so its disks are renamed. The guest moves back, and loses that host again.</summary>
    private static void FailOverBesideARenamedCopy(Script s, SimReplication replication)
    {
        var host = replication.Home;
        var config = WithWait(s, 0);
        s.Apply(config with { Policies = config.Policies with { UnsentWrites = UnsentWritesPolicy.KeepIfRoom } });
        s.AtTheEnd(s.World.Storage.Zfs.LeaveRoom(host, volumes: 4));
        s.After(5, () => Begin(s, "cord pulled", host, Failover));
        s.After(Failover, () => replication.LoseSnapshots(host));
        s.After(Failover + Return + 130, () => s.Move(host));
        s.After(Failover + Return + 180, () => Begin(s, "cord pulled", host, Failover));
    }
}

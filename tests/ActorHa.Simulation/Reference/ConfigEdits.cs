using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation.Reference;

/// <summary>People edit the configuration that is in force, and need not take the edit back.</summary>
internal static class ConfigEdits
{
    /// <summary>The edits that leave each guest in the file, under its name.</summary>
    public static readonly ImmutableArray<FaultKind> OfSettings =
    [
        Kind("a guest's settings are edited", s => Apply(s, s.Config.Vms.SetItem(s.Vm, Edit(s, Edit(s, s.Config.Vms[s.Vm]))))),
        Kind("a guest gets a rule about another", EditRelation),
        Kind("the site's settings are edited", s => s.Apply(Edit(s, Edit(s, s.Config)))),
    ];

    /// <summary>All of them.</summary>
    public static readonly ImmutableArray<FaultKind> All =
    [
        .. OfSettings,
        Kind("a guest leaves the configuration, and returns", s => s.AtTheEnd(TakeOut(s))),
        Kind("a guest is renamed", s => Apply(s, s.Config.Vms.Remove(s.Vm).SetItem(NewName(s), s.Config.Vms[s.Vm]))),
        Kind("an older file is applied", s =>
        {
            var older = s.Config;
            s.AtTheEnd(() => s.Apply(older));
        }),
    ];

    /// <summary>Takes the script's guest out of the configuration for so many seconds.</summary>
    public static void TakeOutAndBringBack(Script s, double after) => s.After(after, TakeOut(s));

    private static FaultKind Kind(string name, Action<Script> play) => Script.Kind(name, "edit", play);

    private static TimeSpan Seconds(int seconds) => TimeSpan.FromSeconds(seconds);

    private static VmName NewName(Script s) => new($"{s.Vm}2");

    /// <summary>Removes or releases the script's guest. Returns what adds it again, perhaps under another name.</summary>
    private static Action TakeOut(Script s)
    {
        var (oldName, guest) = (s.Vm, s.Config.Vms[s.Vm]);
        var name = s.Pick(oldName, NewName(s));
        Apply(s, s.Config.Vms.Remove(oldName), released: s.OneIn(2) ? [oldName] : []);
        return () =>
        {
            var isThere = s.Config.Vms.Any(vm => vm.Key == name || vm.Key == oldName || vm.Value.Definition == guest.Definition);
            if (!isThere) Apply(s, s.Config.Vms.Add(name, s.OneIn(2) ? guest : Edit(s, guest)));
        };
    }

    private static VmConfig Edit(Script s, VmConfig guest)
    {
        var hosts = s.Config.Hosts.Keys.ToImmutableArray();
        var isReplicated = SimReplication.Of(s.World, s.Vm) is not null;
        return s.Dice.Next(isReplicated ? 11 : 8) switch
        {
            0 => guest with { Failover = !guest.Failover, Hosts = guest.Hosts.IsEmpty ? hosts : guest.Hosts },
            1 or 2 => guest with { Hosts = s.Pick(hosts, [.. hosts.Reverse()]) },
            3 => guest with { Priority = s.Dice.Next(100), Preemptible = s.OneIn(2) },
            4 => guest with { MemoryMb = s.Pick(32, 64, 128, 200) },
            5 => guest with { Failback = !guest.Failback, FailbackAfter = Seconds(10), FailbackRestart = s.OneIn(2) },
            6 => guest with { OnGuestShutdown = s.Pick(Enum.GetValues<GuestShutdownPolicy>()) },
            7 => guest with { OnHypervisorStop = s.Pick(Enum.GetValues<HypervisorStopPolicy>()) },
            8 => guest with { MaxDataLoss = null, WaitForHost = TimeSpan.Zero },
            _ => guest with { MaxDataLoss = Seconds(s.Pick(30, 600)), WaitForHost = Seconds(s.Pick(0, 0, 180)) },
        };
    }

    /// <summary>The new rule replaces all others, because the command line refuses rules that contradict each other.</summary>
    private static void EditRelation(Script s)
    {
        if (s.Config.Vms.Count < 2) return;
        ImmutableArray<VmName> other = [s.Pick([.. s.Config.Vms.Keys.Where(vm => vm != s.Vm)])];
        var guests = s.Config.Vms.ToImmutableSortedDictionary(vm => vm.Key, vm => WithRelations(vm.Value, _ => false));
        var guest = guests[s.Vm];
        Apply(s, guests.SetItem(s.Vm, s.Dice.Next(5) switch
        {
            0 => guest with { After = [.. other], AfterTimeout = Seconds(20) },
            1 => guest with { With = [.. other] },
            2 => guest with { ApartFrom = [.. other] },
            3 => guest with { PreferWith = [.. other] },
            _ => guest with { PreferApartFrom = [.. other] },
        }));
    }

    private static ClusterConfig Edit(Script s, ClusterConfig config)
    {
        var (policies, host) = (config.Policies, s.Pick([.. config.Hosts.Keys]));
        if (s.OneIn(6))
            return config with { Hosts = config.Hosts.SetItem(host, config.Hosts[host] with { MemoryMb = s.Pick(128, 256, 512) }) };
        return config with
        {
            Policies = s.Dice.Next(7) switch
            {
                0 => policies with { MaxFences = s.Pick(1, 3) },
                1 => policies with { FenceWhenAgentLost = !policies.FenceWhenAgentLost },
                2 => policies with { Shutdown = s.Pick(Enum.GetValues<ShutdownPolicy>()), FreezeAtMost = Seconds(60) },
                3 => policies with { StartsAtOnce = s.Pick(1, 4) },
                4 => policies with { PowerOnAfterFence = s.Pick(Enum.GetValues<PowerOnPolicy>()) },
                5 => policies with { UnsentWrites = s.Pick(Enum.GetValues<UnsentWritesPolicy>()) },
                _ => policies with { WitnessFences = !policies.WitnessFences },
            },
        };
    }

    /// <summary>Rules about guests that the file no longer has are taken out too, as the command line demands.</summary>
    private static void Apply(Script s, ImmutableSortedDictionary<VmName, VmConfig> guests, VmName[]? released = null)
    {
        var valid = guests.ToImmutableSortedDictionary(vm => vm.Key, vm => WithRelations(vm.Value, guests.ContainsKey));
        var config = s.Config with { Vms = valid };
        s.Command(new ApplyConfig("text", $"edit{s.Dice.Next()}", config, s.World.Journal.State.ConfigNumber, Script.Operator)
        {
            Release = released ?? [],
        });
    }

    private static VmConfig WithRelations(VmConfig guest, Func<VmName, bool> stays) => guest with
    {
        After = [.. guest.After.Where(stays)],
        With = [.. guest.With.Where(stays)],
        ApartFrom = [.. guest.ApartFrom.Where(stays)],
        PreferWith = [.. guest.PreferWith.Where(stays)],
        PreferApartFrom = [.. guest.PreferApartFrom.Where(stays)],
    };
}

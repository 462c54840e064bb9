using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>An operator puts the cluster into one of its modes, and gives any commands there, whether they make sense or not.</summary>
public static class Sessions
{
    private const string Class = "operator";
    private const string Who = Script.Operator;

    /// <summary>One fault for each of the product's commands, by the command's type.</summary>
    public static readonly ImmutableDictionary<Type, FaultKind> Commands = new[]
    {
        Give(s => new WantVm(s.Vm, s.OneIn(2), Who) { Force = s.OneIn(4) }),
        Give(s => new MoveVm(s.Vm, s.OneIn(2) ? null : AnyHost(s), Who) { Mode = Mode(s), Force = s.OneIn(4) }),
        Give(s => new CancelMove(s.Vm, Who)),
        Give(s => new PauseChecks(s.Vm, s.OneIn(4) ? null : TimeSpan.FromSeconds(s.UpTo(60)), Who)),
        Give(s => new SetMaintenance(s.OneIn(2), TimeSpan.FromSeconds(s.UpTo(20)), Who)),
        Give(s => new SetStandby(AnyHost(s), s.OneIn(2), Who)),
        Give(s => new PowerHost(AnyHost(s), s.OneIn(2), s.OneIn(2), Who)),
        Give(s => new DrillHost(AnyHost(s), Who) { Force = s.OneIn(2) }),
        Give(s => new DrillWatchdog(AnyHost(s), Who) { Force = s.OneIn(2) }),
        Give(s => AnyHost(s) is var host ? new ConfirmFence(host, host.Value, Who) : null),
        Give(s => new ReleaseHost(AnyHost(s), Who)),
        Give(s => new ApplyConfig("text", $"again{s.Fault.Salt}", s.Config, null, Who)),
        Give(s => new AcceptJournal(s.Config.Name, Who)),
        Give(s => new StopCluster(Who) { Hold = s.OneIn(3), For = s.OneIn(3) ? null : TimeSpan.FromSeconds(s.UpTo(20)) }),
        Give(_ => new StartCluster(Who)),
        Give(s => new Protect(s.World.Voters, Who)),
        Give(_ => new Unprotect(Who)),
        // A start that fails after its hook has asked.
        Give(s => s.Member.IsHost ? new RequestStart(s.Vm, new(OperationKind.Start, "ann", $"start{s.Fault.Salt}")) : null),
        Give(s => new UseCopy(s.Vm, AnyHost(s), Who)),
        Give(s => ReplicationFaults.Discard(s.World, s.Vm, Who)),
        // A start that ends after its claim, and a handler that an operator has called.
        Give(s => s.World.Storage is { HasDrivers: true } storage && s.Member.IsHost && storage.Configured(s.Vm) is { } disks
            ? new ClaimDisks(s.Vm, s.Member.Storage.FactsOf(disks), Who)
            : null),
        Give(s => s.World.Storage.Replicas.FirstOrDefault()?.CopyOn(s.Member) is { } copy ? new ClaimReplica(copy, Who) : null),
        Give(s => s.World.Rotates ? new RotateSecrets(null, Who) : null),
        Give(s => s.World.Rotates ? new ShareSecret("ims-password", Who) : null),
        Give(s => new SetDashboardUser("ann", s.OneIn(2) ? null : new("ann", DashboardRole.Operator, "hash"), Who)),
        // Reports of an agent that come too late.
        Give(_ => new BeginRotation("late")),
        Give(s => new FinishRotationStep("older", s.Pick(Enum.GetValues<RotationStep>()))),
        Give(_ => new ConfirmSecret(1)),
        Give(s => new RecordUndoneChange(s.Vm, "a change at the hypervisor was undone", Who)),
        KeyValuePair.Create(typeof(AnnounceStop), Script.Kind("agent restarted in order", Class, RestartAgent)),
        KeyValuePair.Create(typeof(LeaveHost), Script.Kind("member rebooted in order", Class, Reboot)),
    }.ToImmutableDictionary();

    private static readonly FaultKind HeldStop = Script.Kind("cluster stopped and held", Class, s =>
    {
        s.Command(new StopCluster(Who) { Hold = true });
        s.AtTheEnd(() => s.Command(new StartCluster(Who)));
    });

    private static readonly FaultKind Maintenance = Script.Kind("maintenance until the work is done", Class, s => s.Maintenance());

    /// <summary>The names of those faults.</summary>
    internal static readonly ImmutableArray<string> Orders =
        [.. Commands.Values.Select(kind => kind.Name).Order(StringComparer.Ordinal)];

    /// <summary>What people do at the hypervisor meanwhile.</summary>
    private static readonly ImmutableArray<string> Work =
    [
        "a task of the hypervisor", "started by hand", "migrated by hand", "external snapshot", "renamed and renamed back",
        GuestFaults.MigratedOut.Name, GuestFaults.StartedPastTheHook.Name, GuestFaults.OnManagedDisk.Name, GuestFaults.Destroyed.Name,
    ];

    /// <summary>Their faults.</summary>
    internal static IEnumerable<FaultKind> Kinds =>
        [.. Commands.Values.OrderBy(kind => kind.Name, StringComparer.Ordinal), HeldStop, Maintenance];

    /// <summary>One plan in four gets a mode, and three to eight commands or acts of people in it.</summary>
    internal static Plan Add(Plan plan, Random own)
    {
        if (own.Next(4) > 0) return plan;
        var (at, takes, size) = (own.NextDouble() * 120, 5 + (own.NextDouble() * 25), plan.Variant.Size);
        var faults = new List<Fault>();
        void Add(string kind, double when, double length)
        {
            var among = Catalogue.Of(kind).Whom == Whom.Host ? size.Count : size.Members;
            faults.Add(new(when, kind, own.Next(among), length, own.Next(1 << 20)));
        }

        if (new[] { null, Maintenance.Name, HeldStop.Name, ObserveFaults.Name }[own.Next(4)] is { } mode) Add(mode, at, takes);
        for (var left = 3 + own.Next(6); left > 0; left--)
        {
            var from = own.Next(3) == 0 ? Work : Orders;
            Add(from[own.Next(from.Length)], at + (own.NextDouble() * takes), 10 + (own.NextDouble() * 10));
        }
        // Observe mode ends only with all members there.
        var observes = faults.Exists(f => f.Kind == ObserveFaults.Name || f.Kind == Commands[typeof(Unprotect)].Name);
        return plan with { Fate = observes ? Fate.Healed : plan.Fate, Faults = [.. plan.Faults.Concat(faults).OrderBy(f => f.At)] };
    }

    private static KeyValuePair<Type, FaultKind> Give<T>(Func<Script, T?> draw) where T : Command =>
        KeyValuePair.Create(typeof(T), Script.Kind($"command {typeof(T).Name}", Class, s =>
        {
            if (draw(s) is { } command) s.Member.Command(command);
        }));

    private static MemberName AnyHost(Script s) => s.Pick(s.World.Hosts).Name;

    private static MoveMode Mode(Script s) => s.World.Operations ? s.Pick(Enum.GetValues<MoveMode>()) : MoveMode.Offline;

    private static void RestartAgent(Script s)
    {
        var (member, mind) = (s.Member, s.Member.Mind);
        member.Tell(new StopBegun());
        member.Command(new AnnounceStop(TimeSpan.FromSeconds(20), Who));
        s.World.Time.After(TimeSpan.FromSeconds(0.5), () => member.Machine.OnRunning(() =>
        {
            if (mind is not null && member.Mind == mind) member.CrashAgent(TimeSpan.FromSeconds(s.UpTo(5)));
        }));
    }

    private static void Reboot(Script s)
    {
        var (machine, boot) = (s.Member.Machine, s.Member.Machine.Boot);
        s.Member.Command(new LeaveHost(Who) { IsReboot = true });
        s.After(8, () =>
        {
            if (machine.Boot == boot && machine.Runs) s.PowerOff(s.Member);
        });
    }
}

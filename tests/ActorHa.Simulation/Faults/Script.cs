using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>A fault of several steps about one VM. Steps that are due after its end do not happen.</summary>
internal sealed class Script
{
    /// <summary>Who gives its commands.</summary>
    public const string Operator = "operator";

    private Action? _undo;
    private bool _isOver;

    private Script(WorldModel world, SimMember member, Fault fault)
    {
        (World, Member, Fault, Dice) = (world, member, fault, new Random(fault.Salt));
        // Mostly the first VM, so that faults meet each other.
        Vm = VmFaults.Vm(world, fault with { Salt = Dice.Next(4) == 0 ? Dice.Next() : 0 });
    }

    public WorldModel World { get; }

    public SimMember Member { get; }

    public Fault Fault { get; }

    public Random Dice { get; }

    /// <summary>The VM that its steps are about.</summary>
    public VmName Vm { get; set; }

    public ClusterConfig Config => World.Journal.State.Config;

    /// <summary>The host on which the VM runs now, or else the one that had it last.</summary>
    public SimMember Host => World.Hosts.FirstOrDefault(host => host.Hypervisor.ProcessOf(Vm) is { Guest.IsExecuting: true })
        ?? World.Hosts.FirstOrDefault(host => host.Name == World.Journal.State.Vm(Vm).LastHost)
        ?? World.Hosts[0];

    /// <summary>A kind of fault that is drawn by its name, not by a weight.</summary>
    public static FaultKind Kind(string name, string @class, Action<Script> play) => new(name, @class, 0, Whom.Member, (w, m, f) =>
    {
        var script = new Script(w, m, f);
        if (script.Vm.Value is null) return null;
        play(script);
        return () =>
        {
            script._isOver = true;
            script._undo?.Invoke();
        };
    });

    /// <summary>A configured host other than <see cref="Host"/>; one that the VM may use, if there is any.</summary>
    public SimMember OtherHost()
    {
        var others = World.Hosts.Where(host => host != Host && host.IsConfigured).ToList();
        var allowed = others.FindAll(host => Config.Vms.GetValueOrDefault(Vm)?.MayRunOn(host.Name) == true);
        return Pick(allowed.Count > 0 ? allowed : others.Count > 0 ? others : [Host]);
    }

    public T Pick<T>(params IReadOnlyList<T> of) => of[Dice.Next(of.Count)];

    public bool OneIn(int cases) => Dice.Next(cases) == 0;

    public double UpTo(double seconds) => Dice.NextDouble() * seconds;

    public void After(double seconds, Action step) => World.Time.After(TimeSpan.FromSeconds(seconds), () =>
    {
        if (!_isOver) step();
    });

    /// <summary>Does a step as soon as something holds, if it does within so many looks.</summary>
    public void When(Func<bool> condition, Action step, int tries = 3000, double every = 0.001) => After(every, () =>
    {
        if (condition()) step();
        else if (tries > 0) When(condition, step, tries - 1, every);
    });

    public void AtTheEnd(Action undo) => _undo += undo;

    /// <summary>Adds something to a set until the fault ends.</summary>
    public void Meanwhile<T>(HashSet<T> set, T item)
    {
        set.Add(item);
        AtTheEnd(() => set.Remove(item));
    }

    public void Command(Command command) => (Member is { IsConfigured: true, IsInstalled: true } ? Member : World.Admin).Command(command);

    public void Apply(ClusterConfig config) => Command(new ApplyConfig("text", $"sha{Dice.Next()}", config, null, Operator));

    /// <summary>Live, where the drivers can migrate.</summary>
    public void Move(SimMember target) =>
        Command(new MoveVm(Vm, target.Name, Operator) { Mode = World.Operations ? MoveMode.PreferLive : MoveMode.Offline });

    public void Standby(SimMember host)
    {
        Command(new SetStandby(host.Name, true, Operator));
        AtTheEnd(() => Command(new SetStandby(host.Name, false, Operator)));
    }

    public void Maintenance()
    {
        Command(new SetMaintenance(true, null, Operator));
        AtTheEnd(() => Command(new SetMaintenance(false, null, Operator)));
    }

    public void Task(TaskScript task, double seconds) => HypervisorTasks.Begin(World, Host, Vm, task, TimeSpan.FromSeconds(seconds));

    /// <summary>The guest shuts itself down, or its process is killed.</summary>
    public void EndGuest(bool byGuest = true)
    {
        if (Host is { Machine.Runs: true } host && host.Hypervisor.ProcessOf(Vm) is { } process) WorldModel.EndVm(host, process, byGuest);
    }

    public void PowerOff(SimMember host)
    {
        host.Machine.PowerOff(fence: false);
        AtTheEnd(host.Machine.PowerOn);
    }
}

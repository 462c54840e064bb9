namespace ActorHa.Core;

/// <summary>The time that a VM's hypervisor would give its guest to shut down.</summary>
[Since("0.9.0")]
public sealed record VmShutdownTimeDescribed(VmName Vm, TimeSpan Time) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.Config.Vms.ContainsKey(Vm) ? s.With(Vm, vm => vm with { ShutdownTime = Time }) : s;
}

/// <summary>Lets <c>stop-grace</c> follow the hypervisor, unless the file sets it.</summary>
internal static class ShutdownTimeRules
{
    /// <summary>Records a time that differs from the one in force, so that all members and a host's shutdown wait for the same.</summary>
    public static Decision? Follow(ClusterState s, View v, Refusals no)
    {
        foreach (var (vm, told, _, config) in s.Derived.Described(v))
        {
            if (!config.StopGraceIsTold || told.ShutdownTime is not { } time) continue;
            if (time == s.ShutdownTimeOf(vm) || !DescribeRules.IsMine(s, v, vm)) continue;
            var because = $"{vm} gets {Spans.Of(time)} to shut down, according to its hypervisor";
            return Decision.Record("describe", because, new VmShutdownTimeDescribed(vm, time));
        }
        return null;
    }
}

using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>How a hypervisor had a VM before the cluster managed it. The journal keeps that, because its host may be lost.</summary>
/// <param name="Host">The host that had its definition.</param>
/// <param name="Name">What the hypervisor calls it.</param>
/// <param name="Autostart">Whether it started with that host.</param>
public sealed record VmOrigin(MemberName Host, string Name, bool Autostart)
{
    /// <summary>Another host that had a definition too, before the VM ran in the cluster. See <see cref="TwiceDefinedVms"/>.</summary>
    [Since("0.9.0")]
    public MemberName? AlsoOn { get; init; }
}

/// <summary>A VM that has gone back to its hypervisor.</summary>
/// <param name="Host">The one host that keeps its definition.</param>
public sealed record GivenBackVm(MemberName Host)
{
    /// <summary>What that host is to define; null when it has done so, or its hypervisor needs nothing.</summary>
    public string? Definition { get; init; }

    /// <summary>Whether it is to start with that host.</summary>
    public bool Autostart { get; init; }

    /// <summary>See <see cref="VmOrigin.Name"/>; null = the VM's name.</summary>
    public string? Name { get; init; }

    /// <summary>Set if it was released without being shut down.</summary>
    public VmRelease? Release { get; init; }

    /// <summary>Its <see cref="VmState.Unsettled"/> when 0.7.0 let it go; null once it is added again.</summary>
    [Since("0.7.0")]
    public string? Unsettled { get; init; }
}

/// <summary>What tells the process of a released VM from a copy that must not run.</summary>
/// <param name="Epoch">The newest epoch then. A process with this one or an older one counts as if people had started it.</param>
/// <param name="Living">The hosts' boots that were running then.</param>
/// <param name="Ended">Those that were recorded as ended. A process there is left over from before a failover.</param>
public sealed record VmRelease(Epoch Epoch, ImmutableArray<BootId> Living, ImmutableArray<BootId> Ended);

/// <summary>See <see cref="VmState.Origin"/>.</summary>
[Since("0.4.0")]
public sealed record VmOriginFound(VmName Vm, VmOrigin Origin) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) =>
        s.Vms.ContainsKey(Vm) ? s.With(Vm, v => v with { Origin = Origin }) : s;
}

/// <summary>
/// This host is to keep the VM's definition. It comes before the event that ends the VM's management, or replaces a host that is removed.
/// </summary>
[Since("0.4.0")]
public sealed record VmGivenBack(VmName Vm, MemberName Host) : Event
{
    /// <summary>The cluster gives up its ownership, and the process keeps running.</summary>
    public bool IsReleased { get; init; }

    /// <summary>It gets the autostart that it had. A VM that is shut down for its removal does not.</summary>
    public bool RestoresAutostart { get; init; }

    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index)
    {
        var given = (s.GivenBack.GetValueOrDefault(Vm) ?? new(Host)) with { Host = Host };
        if (!s.IsObserving && s.Config.Vms.TryGetValue(Vm, out var config))
            given = given with
            {
                Definition = config.Capabilities.DefinesOnOneHost ? config.Definition : null,
                Autostart = RestoresAutostart && s.Vm(Vm).Origin?.Autostart == true,
                Name = s.Vm(Vm).Origin?.Name,
            };
        if (IsReleased) given = given with { Release = new(s.LastEpoch, Boots(s, areLiving: true), Boots(s, areLiving: false)) };
        var next = s with { GivenBack = s.GivenBack.SetItem(Vm, given) };
        if (IsReleased && s.Vms.ContainsKey(Vm)) next = next.With(Vm, v => v with { Owner = null, Stray = null });
        if (s.Observation is not { } o || given.Definition is null) return next;
        return next with { Observation = o with { GivingBack = o.GivingBack.Add(Host) } };
    }

    private static ImmutableArray<BootId> Boots(ClusterState s, bool areLiving) =>
        [.. s.Hosts.Values.Where(host => host.IsLiving == areLiving).Select(host => host.Boot)];
}

/// <summary>See <see cref="GivenBackVm.Unsettled"/>.</summary>
[Since("0.7.0")]
public sealed record VmLeftUnsettled(VmName Vm, string? Reason) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.GivenBack.GetValueOrDefault(Vm) is { } given
        ? s with { GivenBack = s.GivenBack.SetItem(Vm, given with { Unsettled = Reason }) }
        : s;
}

/// <summary>The hypervisor of that host has the definition of a VM that was given back.</summary>
[Since("0.4.0")]
public sealed record VmDefinedAgain(VmName Vm, MemberName Host) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index) => s.GivenBack.GetValueOrDefault(Vm) is { } given && given.Host == Host
        ? s with { GivenBack = s.GivenBack.SetItem(Vm, given with { Definition = null }) }
        : s;
}

namespace ActorHa.Hooks;

/// <summary>How a hypervisor is made to ask before each start, and how that is taken back. Both may be repeated.</summary>
public interface IHook
{
    /// <summary>As <c>driver = …</c> in the configuration names the hypervisor.</summary>
    string Driver { get; }

    /// <summary>Whether the host has this hypervisor.</summary>
    bool IsHere { get; }

    /// <summary>Whether it asks. Reads files only; those of a cluster's file system may hang.</summary>
    /// <param name="list">Where the list of managed VMs lies; null = nobody knows.</param>
    HookState Look(string? list);

    /// <summary>Makes it ask. What is there for others stays, and is called as before.</summary>
    /// <param name="settings">What the hook finds on this host.</param>
    /// <param name="without">Other hosts that have no hook yet.</param>
    HookReport On(HookSettings settings, IReadOnlyList<string> without);

    /// <summary>
    /// Where a hypervisor has to be told for each VM: makes those ask that came after it was set, and gives back to those that left the
    /// cluster what they had. Every host has the hook.
    /// </summary>
    /// <param name="list">Where the list of managed VMs lies.</param>
    HookReport Finish(string list);

    /// <summary>Gives back what was there before. Needs neither agent nor majority.</summary>
    HookReport Off();

    /// <summary>After <see cref="Off"/>: keeps the agent from installing it, until <see cref="On"/>.</summary>
    void Decline()
    {
    }
}

/// <summary>All hooks that there are.</summary>
public static class AllHooks
{
    /// <summary>Those for a host.</summary>
    public static IReadOnlyList<IHook> Of(Host host) => [new LibvirtHook(host), new ProxmoxHook(host)];
}

/// <summary>Whether a hypervisor asks.</summary>
/// <param name="Driver">The hypervisor.</param>
/// <param name="IsInstalled">Its hook is on this host.</param>
/// <param name="IsOn">It asks for every VM that is managed.</param>
/// <param name="Vms">Managed VMs that it knows of.</param>
/// <param name="Detail">Why it does not ask; empty when it does.</param>
public sealed record HookState(string Driver, bool IsInstalled, bool IsOn, int Vms, string Detail)
{
    /// <summary>VMs have come or left since it was set: <see cref="IHook.Finish"/>.</summary>
    public bool IsToFinish { get; init; }

    /// <summary>An operator has turned it off, so the agent does not install it.</summary>
    public bool IsDeclined { get; init; }

    /// <summary>Why it cannot be installed, with the command that changes that; null = it can.</summary>
    public string? Obstacle { get; init; }
}

/// <summary>What was done.</summary>
/// <param name="Done">A line for each.</param>
/// <param name="Trouble">What could not be done, and what to do about it.</param>
public sealed record HookReport(IReadOnlyList<string> Done, IReadOnlyList<string> Trouble);

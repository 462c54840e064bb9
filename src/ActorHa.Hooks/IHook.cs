namespace ActorHa.Hooks;

/// <summary>Installs and removes the hook with which a hypervisor asks ActorHa before each start. Both operations are idempotent.</summary>
public interface IHook
{
    /// <summary>The hypervisor's name, as in the configuration's <c>driver</c> key.</summary>
    string Driver { get; }

    /// <summary>Whether the host has this hypervisor.</summary>
    bool IsHere { get; }

    /// <summary>Inspects the hook. This only reads files, but a cluster file system may block.</summary>
    /// <param name="list">The folder with the list of managed VMs; null if it is unknown.</param>
    HookState Look(string? list);

    /// <summary>Installs the hook. Existing hooks of other programs are still called.</summary>
    /// <param name="settings">The host's settings for the script.</param>
    /// <param name="without">Other hosts that have no hook yet.</param>
    HookReport On(HookSettings settings, IReadOnlyList<string> without);

    /// <summary>
    /// For a hypervisor that sets hooks per VM, adds the hook to newly managed VMs, and restores the previous setting of released ones.
    /// Call it only when every host has the hook.
    /// </summary>
    /// <param name="list">Where the list of managed VMs lies.</param>
    HookReport Finish(string list);

    /// <summary>Takes the hook from this host's VMs if it lies where the hypervisor cannot call it, and so would not start them.</summary>
    HookReport Unblock() => new([], []);

    /// <summary>Whether a VM on any host calls the hook already, which shows that every host has had it.</summary>
    bool IsInUse() => false;

    /// <summary>Whether VMs that call this host's hook find it on another host too.</summary>
    /// <param name="storage">That host's <see cref="HookState.Storage"/>.</param>
    bool IsSameAs(string? storage) => true;

    /// <summary>Installs the hook on the host's own storage, if an earlier version has put it elsewhere. The old file stays.</summary>
    void MoveToLocalStorage(HookSettings settings)
    {
    }

    /// <summary>Restores the state before the installation. This needs neither the agent nor quorum.</summary>
    HookReport Off();

    /// <summary>After <see cref="Off"/>: keeps the agent from installing it, until <see cref="On"/>.</summary>
    void Decline()
    {
    }
}

/// <summary>The registry of the hypervisors' hooks.</summary>
public static class AllHooks
{
    /// <summary>Creates the hooks for a host.</summary>
    public static IReadOnlyList<IHook> Of(LocalMachine host) => [new LibvirtHook(host), new ProxmoxHook(host)];
}

/// <summary>The state of a hypervisor's hook on one host.</summary>
/// <param name="Driver">The hypervisor.</param>
/// <param name="IsInstalled">The hypervisor's hook is on this host.</param>
/// <param name="IsOn">The hook guards every managed VM.</param>
/// <param name="Vms">Managed VMs that it knows of.</param>
/// <param name="Detail">The reason why the hook is not active; empty if it is.</param>
public sealed record HookState(string Driver, bool IsInstalled, bool IsOn, int Vms, string Detail)
{
    /// <summary>Whether VMs were added or released, so that <see cref="IHook.Finish"/> has work to do.</summary>
    public bool IsToFinish { get; init; }

    /// <summary>The storage of Proxmox VE that has the hook, or that would get it; null for other hypervisors.</summary>
    public string? Storage { get; init; }

    /// <summary>An operator has turned it off, so the agent does not install it.</summary>
    public bool IsDeclined { get; init; }

    /// <summary>Its script guards starts, but is another version's, so the agent writes it again.</summary>
    public bool IsOutdated { get; init; }

    /// <summary>Why it cannot be installed, with the command that changes that; null = it can.</summary>
    public string? Obstacle { get; init; }
}

/// <summary>The result of installing or removing a hook.</summary>
/// <param name="Done">A line for each completed step.</param>
/// <param name="Trouble">The steps that failed, each with its fix.</param>
public sealed record HookReport(IReadOnlyList<string> Done, IReadOnlyList<string> Trouble);

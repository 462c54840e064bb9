using ActorHa.Core;

namespace ActorHa.World;

/// <summary>One host's copy of a <see cref="SimReplica"/>.</summary>
internal sealed class SimReplicaSide(SimMember host)
{
    private BootId? _boot;

    public SimMember Host => host;

    public bool KernelRuns => host.Machine is { Powered: true, Booted: true } machine && (!machine.Frozen || machine.KernelLives);

    /// <summary>It has every write that a guest has seen completed.</summary>
    public bool HasAllWrites { get; set; } = true;

    public bool IsPrimary { get; set; }

    public bool IsPromoting { get; set; }

    public bool IsConnected { get; private set; }

    public bool IsSuspended { get; set; }

    public bool IsUpToDate { get; set; }

    public bool IsInconsistent { get; set; }

    /// <summary>Its disk has failed, and is detached.</summary>
    public bool IsDiskless { get; set; }

    public bool IsComplete => !IsInconsistent && !IsDiskless;

    public bool KnowsPeerOutdated { get; set; }

    public bool SeesPeerPrimary { get; set; }

    public bool SeesPeerUpToDate { get; set; }

    /// <summary>How often it has connected.</summary>
    public int Links { get; private set; }

    public Instant? NoticesAt { get; set; }

    /// <summary>Its state as <c>drbdsetup</c> names it.</summary>
    public string Detail => this switch
    {
        { IsDiskless: true } => "Diskless",
        { IsInconsistent: true } => "Inconsistent",
        { IsUpToDate: false } => "Consistent",
        _ => "UpToDate",
    };

    public void Connect() => (IsConnected, IsSuspended, KnowsPeerOutdated, IsUpToDate, Links) = (true, false, false, true, Links + 1);

    public void Disconnect() => (IsConnected, NoticesAt) = (false, null);

    /// <summary>A boot attaches it as a Secondary. With a fencing policy it is then only Consistent.</summary>
    public SimReplicaSide InPresentBoot(bool isGuarded)
    {
        BootId? boot = host.Machine.Powered ? host.Machine.Boot : null;
        if (boot == _boot) return this;
        (_boot, IsPrimary, IsPromoting, IsSuspended, IsUpToDate) = (boot, false, false, false, !isGuarded || KnowsPeerOutdated);
        Disconnect();
        return this;
    }
}

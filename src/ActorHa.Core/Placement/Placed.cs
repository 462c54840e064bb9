namespace ActorHa.Core;

/// <summary>A VM and its host, or the reason why there is none.</summary>
public sealed record Placed(VmName Vm, MemberName? Host, string Reason)
{
    /// <summary>What a VM without a host waits for.</summary>
    public WaitKind Kind { get; init; }
}

/// <summary>Why placement gives a VM no host.</summary>
public enum WaitKind
{
    /// <summary>A reason that needs no treatment of its own, such as a host that is down or a placement rule.</summary>
    Other,

    /// <summary>No host that may run the VM has enough free memory.</summary>
    Memory,

    /// <summary>The VM has failed too often on every host that could take it.</summary>
    FailedEverywhere,

    /// <summary>The journal was restored from a backup, and a host has not looked for the VM yet.</summary>
    RestoredJournal,
}

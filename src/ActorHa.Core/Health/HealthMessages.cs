using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>Outcomes of one probe, or of one reading of a VM's disks.</summary>
public enum ProbeOutcome
{
    /// <summary>It could not be asked. That is the prober's fault, and says nothing about the guest.</summary>
    Unknown,

    /// <summary>It answered as it should.</summary>
    Answers,

    /// <summary>The guest was reached, and its service refused or gave a wrong answer. Of disks: they cannot be read.</summary>
    Fails,

    /// <summary>Nothing answered. The guest or the path to it may be at fault.</summary>
    Unreachable,
}

/// <summary>The outcome of one probe, with its reason for the operator.</summary>
public sealed record ProbeAnswer(ProbeOutcome Outcome, string Detail)
{
    /// <summary>It answered.</summary>
    public static readonly ProbeAnswer Ok = new(ProbeOutcome.Answers, "");
}

/// <summary>What a hypervisor reports about a guest whose process is running.</summary>
public enum GuestSign
{
    /// <summary>It runs.</summary>
    Running,

    /// <summary>An operator or a tool has paused it.</summary>
    Paused,

    /// <summary>The hypervisor has paused it for an I/O error.</summary>
    IoError,

    /// <summary>It has panicked, its watchdog has expired, or QEMU cannot run it any more.</summary>
    Crashed,

    /// <summary>It has rebooted by itself, or its watchdog has reset it.</summary>
    ResetByGuest,

    /// <summary>An operator or a tool has reset it.</summary>
    ResetByHost,
}

/// <summary>What <see cref="HealthMonitor"/> wants done.</summary>
public closed record HealthEffect;

/// <summary>Run a probe, and answer with <see cref="HealthMonitor.Hear(long, ProbeAnswer)"/>.</summary>
/// <param name="Id">Repeated by the answer.</param>
/// <param name="Vm">The VM.</param>
/// <param name="Probe">Null = read the VM's disks from this host.</param>
public sealed record RunProbe(long Id, VmName Vm, ProbeConfig? Probe) : HealthEffect
{
    /// <summary>The probe's name in the configuration.</summary>
    public string Name { get; init; } = "";
}

/// <summary>Resume the guest if it is still paused for an I/O error.</summary>
public sealed record ResumeGuest(VmName Vm) : HealthEffect;

/// <summary>Report to the decision loop.</summary>
public sealed record SayGuests(GuestHealthReported Said) : HealthEffect;

/// <summary>What this member has found out about the monitored guests.</summary>
/// <param name="Own">The guests of this host.</param>
/// <param name="Others">Its checks of failures that other hosts have recorded.</param>
/// <param name="At">When all of this was last true.</param>
public sealed record GuestHealthReported(
    ImmutableSortedDictionary<VmName, GuestReport> Own, ImmutableSortedDictionary<VmName, CheckReport> Others, Instant At) : LocalReport
{
    /// <summary>Nothing is monitored.</summary>
    public static readonly GuestHealthReported Nothing =
        new(ImmutableSortedDictionary<VmName, GuestReport>.Empty, ImmutableSortedDictionary<VmName, CheckReport>.Empty, default);
}

/// <summary>What a host has found out about one of its guests.</summary>
/// <param name="Epoch">Its ownership.</param>
/// <param name="Pid">Its process.</param>
/// <param name="Finding">The finding.</param>
/// <param name="Detail">Text for the operator; for <see cref="GuestFinding.Answers"/>, the digest of the probes.</param>
public sealed record GuestReport(Epoch Epoch, int Pid, GuestFinding Finding, string Detail)
{
    /// <summary>For a guest that fails its probes: they have answered before, with the same targets.</summary>
    public bool IsVerified { get; init; }

    /// <summary>For a guest that fails its probes: its guest agent is silent too, which needs no network.</summary>
    public bool IsAgentSilent { get; init; }

    /// <summary>Since when this host has been unable to read its disks; null = it can, or cannot tell.</summary>
    public Instant? UnreadableSince { get; init; }
}

/// <summary>This member's check of the failure that the entry <paramref name="Failure"/> recorded.</summary>
public sealed record CheckReport(long Failure, CheckResult Result);

/// <summary>Findings about a guest.</summary>
public enum GuestFinding
{
    /// <summary>Not known yet: it boots, has missed too few probes, or is not judged at present.</summary>
    Pending,

    /// <summary>All its probes answer, and its hypervisor reports no trouble.</summary>
    Answers,

    /// <summary>A probe has missed too often.</summary>
    Fails,

    /// <summary>Its probes fail or cannot run, and the fault is probably not the guest's.</summary>
    Doubtful,

    /// <summary>See <see cref="FailureCause.Crash"/>.</summary>
    Crashed,

    /// <summary>See <see cref="FailureCause.Storage"/>.</summary>
    StorageLost,

    /// <summary>It has crashed or fails its probes while it is being backed up. That is reported, and never acted on.</summary>
    FailsInBackup,
}

using System.Xml;
using System.Xml.Linq;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>
/// libvirt's status file of a running domain. The daemon replaces it with every change, so that it can go on from there after a restart.
/// The file can be read while the daemon hangs or is away.
/// </summary>
/// <param name="Pid">The domain's process.</param>
/// <param name="State">As <c>virsh domstate</c> names it: <c>running</c>, <c>paused</c>, …</param>
/// <param name="Reason">Why it is in that state: <c>user</c>, <c>ioerror</c>, …</param>
/// <param name="Job">The long job that is at work: <c>migration out</c>, <c>snapshot</c>, …; empty = none.</param>
/// <param name="Domain">The domain as it runs.</param>
internal sealed record DomainStatus(int Pid, string State, string Reason, string Job, XElement Domain)
{
    /// <summary>The jobs of a migration's source and target.</summary>
    internal const string Sending = "migration out", Receiving = "migration in";

    /// <summary>How far a migration is: <c>prepare</c>, <c>finish3</c>, <c>confirm3</c>, …; empty = there is none.</summary>
    internal string Phase { get; init; } = "";

    /// <summary>The power button was pressed for <c>virsh reboot</c>: libvirt resets the guest when it has shut down.</summary>
    internal bool IsRebooting { get; init; }

    /// <summary>A block commit, copy or pull is running. It is no <see cref="Job"/>.</summary>
    internal bool HasBlockJob { get; init; }

    /// <summary>Whether another host may have the guest, or be about to get it.</summary>
    internal bool MayBeMoving => Job == Sending || (State == "paused" && Reason is not ("shutdown" or "starting up"));

    /// <summary>libvirt has not let the guest run yet.</summary>
    internal bool IsStarting => (State, Reason) is ("paused", "starting up") or ("shutoff", _);

    /// <summary>Why the guest is not executing although its process exists; null if it is running, starting or shutting down.</summary>
    internal GuestEvent? Standstill => (State, Reason) switch
    {
        // A restart would cut the dump short.
        ("crashed" or "paused", _) when Job == "dump" => new(VmNoticeKind.Paused, "libvirt is dumping its memory"),
        ("crashed", _) or ("paused", "panicked") => new(VmNoticeKind.GuestPanicked, "the guest panicked"),
        ("paused", "ioerror") => new(VmNoticeKind.Stopped, "libvirt has stopped the guest: I/O error on a disk", IsIoError: true),
        ("paused", "watchdog") => new(VmNoticeKind.Stopped, "libvirt has stopped the guest: its watchdog expired"),
        ("paused", "starting up" or "shutdown") => null,
        ("paused", "user" or "unknown") => new(VmNoticeKind.Paused, "it was paused in libvirt (virsh resume lets it continue)"),
        ("paused", _) => new(VmNoticeKind.Paused, $"libvirt has paused it ({Reason})"),
        ("pmsuspended", _) => new(VmNoticeKind.Paused, "the guest has suspended itself (virsh dompmwakeup wakes it)"),
        _ => null,
    };

    /// <summary>The file of a domain.</summary>
    internal static string FileOf(string directory, string domain) => Path.Combine(directory, $"{domain}.xml");

    /// <summary>Reads a domain's status file; null if it is missing or cannot be parsed.</summary>
    internal static DomainStatus? Read(string directory, string domain)
    {
        try
        {
            var root = XElement.Parse(File.ReadAllText(FileOf(directory, domain)));
            if (root.Element("domain") is not { } running) return null;
            var job = (string?)root.Element("job")?.Attribute("async") is { } name and not "none" ? name : "";
            var (state, reason) = ((string?)root.Attribute("state") ?? "", (string?)root.Attribute("reason") ?? "");
            return new DomainStatus((int?)root.Attribute("pid") ?? 0, state, reason, job, running)
            {
                Phase = (string?)root.Element("job")?.Attribute("phase") ?? "",
                HasBlockJob = root.Elements("blockjobs").Elements("blockjob").Any(),
                IsRebooting = root.Element("fakereboot") is not null,
            };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or XmlException or FormatException)
        {
            return null;
        }
    }
}

using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>
/// Converts external text to <see cref="PlainText"/> before the decision loop sees it. Any such text may end up in an entry or a refusal,
/// and a program that writes a megabyte must not block all VMs of its host.
/// </summary>
internal static class InputSanitizer
{
    /// <summary>The maximum length of an entry's explanation, which may name many VMs.</summary>
    public const int MaxSentence = 10_000;

    /// <summary>The maximum number of lines of evidence in an entry.</summary>
    private const int MaxEvidence = 64;

    /// <summary>Evidence as an entry keeps it.</summary>
    public static ImmutableArray<string> Plain(ImmutableArray<string> evidence)
    {
        if (evidence.Length <= MaxEvidence && evidence.All(e => !IsOther(e, out _))) return evidence;
        return [.. evidence.Take(MaxEvidence).Select(e => PlainText.Short(e))];
    }

    /// <summary>The message with all its texts sanitised.</summary>
    public static QuorumMessage Plain(QuorumMessage message) => message switch
    {
        VmStatusReported m => Plain(m),
        VmsDescribed m when m.Vms.Any(vm => IsOther(vm.Trouble, out _) || IsOther(vm.LocalDisk ?? "", out _)) =>
            new VmsDescribed([.. m.Vms.Select(Plain)]),
        GuestsListed m when m.Guests.Any(
            guest => IsOther(guest.Id, out _) || IsOther(guest.Name, out _) || IsOther(guest.Identity, out _)) =>
            m with { Guests = [.. m.Guests.Select(Plain)] },
        MissingResourcesReported m =>
            new MissingResourcesReported(m.Missing.ToImmutableSortedDictionary(l => l.Key, l => PlainText.Short(l.Value))),
        GiveBackReported m when IsOther(m.Waits, out var text) => m with { Waits = text },
        HostHealthReported m when IsOther(m.Detail, out var text) => m with { Detail = text },
        WatchdogReported m when IsOther(m.Report.Detail, out var text) => m with { Report = m.Report with { Detail = text } },
        QuorumProbeSettled m when IsOther(m.Detail, out var text) => m with { Detail = text },
        PeerVerdictReported m when IsOther(m.View.Evidence, out var text) => m with { View = m.View with { Evidence = text } },
        ProtectionReported m when IsOther(m.Protection.Detail, out var text) => m with { Protection = m.Protection with { Detail = text } },
        FenceProgressReported m => Plain(m),
        CommandReceived { Command: RequestStart c } m =>
            m with { Command = c with { Task = Plain(c.Task)!, Operator = PlainText.Short(c.Operator) } },
        CommandReceived m when IsOther(m.Command.Operator, out var text) => m with { Command = m.Command with { Operator = text } },
        _ => message,
    };

    private static VmStatusReported Plain(VmStatusReported m)
    {
        var seen = m.Seen;
        if (IsOther(seen.Detail, out var text)) seen = seen with { Detail = text };
        if (seen.Disks is { } disks && IsOther(disks.Unsettled, out text)) seen = seen with { Disks = disks with { Unsettled = text } };
        if (seen.EndedBy is not null || seen.Activity.Task is not null)
            seen = seen with { EndedBy = Plain(seen.EndedBy), Activity = seen.Activity with { Task = Plain(seen.Activity.Task) } };
        foreach (var (step, answer) in seen.Migration.Steps)
            if (answer is { HasFailed: true } && IsOther(answer.Text, out text))
                seen = seen with
                {
                    Migration = seen.Migration with { Steps = seen.Migration.Steps.SetItem(step, answer with { Text = text }) },
                };
        return ReferenceEquals(seen, m.Seen) ? m : m with { Seen = seen };
    }

    private static HypervisorTask? Plain(HypervisorTask? task) =>
        task is null ? null : task with { User = PlainText.Short(task.User), Id = PlainText.Short(task.Id) };

    private static VmDescription Plain(VmDescription vm) =>
        vm with { Trouble = PlainText.Short(vm.Trouble), LocalDisk = vm.LocalDisk is { } local ? PlainText.Short(local) : null };

    private static HostGuest Plain(HostGuest guest) =>
        guest with { Id = PlainText.Short(guest.Id), Name = PlainText.Short(guest.Name), Identity = PlainText.Short(guest.Identity) };

    private static FenceProgressReported Plain(FenceProgressReported m)
    {
        var report = m.Report;
        if (IsOther(report.Detail, out var text)) report = report with { Detail = text };
        if (report.Proof is { } proof && proof.Says.Any(s => IsOther(s, out _)))
            report = report with { Proof = proof with { Says = [.. proof.Says.Select(s => PlainText.Short(s))] } };
        return ReferenceEquals(report, m.Report) ? m : m with { Report = report };
    }

    private static bool IsOther(string text, out string plain)
    {
        plain = PlainText.Short(text);
        return !ReferenceEquals(plain, text);
    }
}

using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using ActorHa.Lab.Guests;
using ActorHa.Lab.Referee;

namespace ActorHa.Lab;

/// <summary>The referee in the lab's daemon: records serial lines, disks and process tables from the first moment on.</summary>
public sealed class RefereeService : IAsyncDisposable
{
    private readonly LabPaths _paths;
    private readonly SerialRecorder _serial;
    private readonly ProcessSampler _processes;
    private readonly Dictionary<string, DiskSampler> _disks;

    /// <summary>Begins to look.</summary>
    /// <param name="paths">The lab's files.</param>
    /// <param name="unwatchedDisks">See <see cref="SiteDescription.UnwatchedDisks"/>.</param>
    /// <param name="group">The lab's control group. Another lab, or a real site, may have guests of the same names.</param>
    public RefereeService(LabPaths paths, IEnumerable<string> unwatchedDisks, ControlGroup group)
    {
        _processes = new(TimeSpan.FromMilliseconds(50), group: Path.GetFileName(group.Path));
        _paths = paths;
        _serial = new SerialRecorder(paths.Dir);
        foreach (var vm in SiteFiles.Vms) _serial.Listen(vm);
        _disks = SiteFiles.Vms.Except(unwatchedDisks)
            .ToDictionary(vm => vm, vm => new DiskSampler(Path.Combine(paths.Shared, $"{vm}.img")));
    }

    /// <summary>The verdict on all that was seen so far.</summary>
    /// <exception cref="LabException">One of the witnesses could not go on looking: there is no verdict.</exception>
    public RefereeReport Judge()
    {
        _serial.MustListen();
        // Read once: the logs of a long session are long, and this is asked again and again.
        var serial = SiteFiles.Vms.ToDictionary(vm => vm, vm => GuestMarks.Read(_paths.Dir, vm).Lines);
        var lives = _processes.Lives;
        var seenUntil = _disks.ToImmutableDictionary(disk => disk.Key, disk => disk.Value.SeenUntilMs);
        var evidence = new Evidence([.. serial.Values.SelectMany(l => l)], [.. _disks.Values.SelectMany(d => d.Advances)], lives);
        var verdict = Referee.Judge.Try(evidence with { DiskSeenUntilMs = seenUntil });
        return new RefereeReport(
            verdict.Clean,
            LabClock.Now,
            [.. verdict.Vms.Select(v => new RefereedVm(v.Key,
                [.. v.Value.Runs.Select(r => new RefereedRun(
                    r.Host, r.Epoch, r.FromMs, r.ToMs,
                    FirstWord(serial.GetValueOrDefault(v.Key, []), r, lives), Started(lives, v.Key, r)))],
                [.. v.Value.Violations.Select(b => b.Story)],
                v.Value.NeverWrote))]);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var disk in _disks.Values) await disk.DisposeAsync();
        await _processes.DisposeAsync();
        await _serial.DisposeAsync();
    }

    private static double? FirstWord(ImmutableArray<SerialLine> serial, Run run, ImmutableArray<ProcessLife> lives)
    {
        if (!lives.Any(l => l.Incoming && (l.Host, l.Epoch, l.StartedByMs) == (run.Host, run.Epoch, run.FromMs)))
            return serial.FirstOrDefault(l => l.Host == run.Host && l.Epoch == run.Epoch && l.ArrivalMs >= run.FromMs - 1000)?.ArrivalMs;
        // A migrated guest keeps its first host and epoch, and is known by its new connection.
        return serial.DistinctBy(l => l.Connection)
            .FirstOrDefault(l => l.ArrivalMs >= run.FromMs && l.ArrivalMs < run.ToMs + 100)?.ArrivalMs;
    }

    private static double? Started(IEnumerable<ProcessLife> lives, string vm, Run run) =>
        lives.FirstOrDefault(l => l.Vm == vm && l.Host == run.Host && l.Epoch == run.Epoch && l.StartedByMs >= run.FromMs - 1000)?.StartedByMs;
}

/// <summary>What the referee says.</summary>
/// <param name="Clean">No VM was ever seen running twice, and every guest that ran was seen writing.</param>
/// <param name="NowMs">The referee's clock (CLOCK_MONOTONIC, ms).</param>
/// <param name="Vms">VM by VM.</param>
public sealed record RefereeReport(bool Clean, double NowMs, IReadOnlyList<RefereedVm> Vms)
{
    /// <summary>For people.</summary>
    public string ToText()
    {
        var text = new StringBuilder();
        foreach (var vm in Vms)
        {
            foreach (var run in vm.Runs)
                text.AppendLine(string.Create(CultureInfo.InvariantCulture, $"{vm.Vm,-8} on {run.Host,-12} e{run.Epoch,-4} from {run.FromMs / 1000:0.000} to {run.ToMs / 1000:0.000} s"));
            foreach (var violation in vm.Violations) text.AppendLine($"{vm.Vm,-8} RAN TWICE: {violation}");
            if (vm.NeverWrote) text.AppendLine($"{vm.Vm,-8} NEVER WROTE: its guest ran, and no write was seen on its disk");
        }
        if (Clean) text.AppendLine("referee: no VM ran twice");
        else if (Vms.Any(vm => vm.Violations.Count > 0)) text.AppendLine("referee: a VM ran twice");
        else text.AppendLine("referee: a guest never wrote, so its disk proves nothing");
        return text.ToString();
    }
}

/// <summary>One VM.</summary>
public sealed record RefereedVm(string Vm, IReadOnlyList<RefereedRun> Runs, IReadOnlyList<string> Violations, bool NeverWrote);

/// <summary>One run of a VM: process seen, first word of the guest; ms of the referee's clock.</summary>
public sealed record RefereedRun(string Host, long Epoch, double FromMs, double ToMs, double? FirstWordMs, double? ProcessMs);

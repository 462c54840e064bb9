using System.Globalization;
using System.Text;
using ActorHa.Lab.Demo;
using ActorHa.Lab.Guests;

namespace ActorHa.Lab.Benches;

/// <summary>Migrates a guest back and forth, in turn by ActorHa and by the hypervisor alone, and measures its longest pause.</summary>
public static class MoveBench
{
    /// <summary>Measures.</summary>
    /// <exception cref="LabException">A migration failed, or the guest rebooted.</exception>
    public static async Task<MoveResult> RunAsync(RunningSite site, LabPaths paths, BenchOptions options)
    {
        // The hypervisor's own guest counts as an unmanaged one, and the lab's hosts are too small for it and all their own.
        await site.ConfigureAsync("cluster.hosts { applejack.memory = 1G, rainbowdash.memory = 1G }\n");
        await using var recorder = new SerialRecorder(paths.Dir);
        recorder.Listen(IOwnMigration.Vm);
        var own = OwnMigration(site, paths, options.Driver);
        await own.StartAsync("applejack");
        await GuestMarks.AwaitNextAsync(paths.Dir, IOwnMigration.Vm);
        List<double> ours = [], theirs = [], took = [];
        for (var run = 1; run <= options.Runs; run++)
        {
            var (from, to) = run % 2 == 1 ? ("applejack", "rainbowdash") : ("rainbowdash", "applejack");
            var began = LabClock.Now;
            ours.Add(await PauseAsync(paths, "mail", () => site.MigrateAsync("mail", to)));
            took.Add(LabClock.Now - began);
            theirs.Add(await PauseAsync(paths, IOwnMigration.Vm, () => own.MigrateAsync(from, to)));
            Bench.Progress(string.Create(
                CultureInfo.InvariantCulture, $"run {run} of {options.Runs}: ActorHa {ours[^1]:0} ms, {options.Driver} {theirs[^1]:0} ms"));
        }
        return new MoveResult(
            options.Runs, Row.Of("pause, ActorHa", ours), Row.Of($"pause, {options.Driver}", theirs), Row.Of("whole move", took));
    }

    private static IOwnMigration OwnMigration(RunningSite site, LabPaths paths, string driver) => driver switch
    {
        "qemu" => new QemuOwnMigration(site.Lab, paths),
        "libvirt" => new LibvirtOwnMigration(site.Lab, paths),
        _ => throw new LabException($"there is no comparison for {driver}"),
    };

    private static async Task<double> PauseAsync(LabPaths paths, string vm, Func<Task> migrate)
    {
        var began = LabClock.Now;
        await migrate();
        await GuestMarks.AwaitNextAsync(paths.Dir, vm);
        var marks = GuestMarks.Read(paths.Dir, vm).Since(began);
        return marks.HasRebooted ? throw new LabException($"the guest of {vm} has rebooted") : marks.LongestPauseMs;
    }
}

/// <summary>A guest like the lab's others, which ActorHa does not manage.</summary>
public interface IOwnMigration
{
    /// <summary>Its name. It writes to the recorder's socket of that name.</summary>
    public const string Vm = "unmanaged";

    /// <summary>Starts it on a host.</summary>
    Task StartAsync(string host);

    /// <summary>Migrates it with the hypervisor's default settings, and returns when its source is gone.</summary>
    Task MigrateAsync(string from, string to);
}

/// <summary>The guest's longest pauses and the time of a whole move, in ms.</summary>
public sealed record MoveResult(int Runs, Row Ours, Row Hypervisors, Row Whole) : BenchResult
{
    /// <summary>Whether ActorHa's median is at most 1.25 times the hypervisor's, or at most 50 ms more.</summary>
    public bool IsWithinTarget => Ours.Median <= Math.Max(1.25 * Hypervisors.Median, Hypervisors.Median + 50);

    /// <inheritdoc/>
    public override string ToText()
    {
        var text = new StringBuilder();
        text.Append(CultureInfo.InvariantCulture, $"{Runs} live moves, ms; a pause is the longest time between two lines of the guest\n");
        text.Append(CultureInfo.InvariantCulture, $"{"",-16} {"min",7} {"median",7} {"p95",7} {"max",7}\n");
        foreach (var row in new[] { Ours, Hypervisors, Whole })
            text.Append(CultureInfo.InvariantCulture, $"{row.Phase,-16} {row.Min,7:0} {row.Median,7:0} {row.P95,7:0} {row.Max,7:0}\n");
        return text.Append($"the median pause is {(IsWithinTarget ? "within" : "NOT within")} 1.25 times the hypervisor's, or 50 ms more\n")
            .ToString();
    }
}

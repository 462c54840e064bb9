using System.Diagnostics;
using System.Globalization;
using ActorHa.Agent.Actors;
using ActorHa.Agent.Os;
using ActorHa.Testing;
using ActorHa.TestKit;
using Akka.Actor;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorHa.Agent.Tests.Os;

/// <summary>A time daemon changes the speed of CLOCK_MONOTONIC, and so of .NET's timestamps and timers.</summary>
public sealed class SlewedClockTests
{
    /// <summary>Moves CLOCK_MONOTONIC of one process forward by a day, as long slewing would.</summary>
    private const string Library = """
        #include <sys/syscall.h>
        #include <time.h>
        #include <unistd.h>

        int clock_gettime(clockid_t id, struct timespec *now) {
          int code = syscall(SYS_clock_gettime, id, now);
          if (code == 0 && id == CLOCK_MONOTONIC) now->tv_sec += 86400;
          return code;
        }
        """;

    [NeedsFact("cc")]
    public async Task The_agents_clock_does_not_follow_the_slewed_one()
    {
        using var folder = new TempFolder();
        var (source, library) = (Path.Combine(folder.Path, "slew.c"), Path.Combine(folder.Path, "slew.so"));
        await File.WriteAllTextAsync(source, Library);
        await RunAsync(new("cc", ["-shared", "-fPIC", "-o", library, source]));
        var agent = new ProcessStartInfo(Environment.ProcessPath!, [typeof(MonotonicClock).Assembly.Location]);
        agent.Environment["LD_PRELOAD"] = library;
        agent.Environment["DOTNET_STARTUP_HOOKS"] = typeof(StartupHook).Assembly.Location;

        var before = MonotonicClock.System.Now;
        var there = long.Parse(await RunAsync(agent), CultureInfo.InvariantCulture);

        Assert.InRange(there, before.Ticks, MonotonicClock.System.Now.Ticks);
    }

    /// <summary>A timer that is late counts as a stall of the member, and one that is early could end a wait too soon.</summary>
    [Theory]
    [InlineData(0.917)]
    [InlineData(1.083)]
    public async Task A_long_timer_is_on_time_although_the_systems_timers_are_slewed(double speed)
    {
        var (pause, step) = (TimeSpan.FromSeconds(120), TimeSpan.FromMilliseconds(10));
        var timers = new FakeTimeProvider();
        var raw = new RawBeside(timers, speed);
        await using var system = new LocalActorSystem(NullLogger.Instance, raw);
        var began = raw.GetTimestamp();
        TimeSpan? fired = null;

        system.Actors.Scheduler.Advanced.ScheduleOnce(pause, () => fired = raw.GetElapsedTime(began));
        while (fired is null && raw.GetElapsedTime(began) < pause * 2) timers.Advance(step);

        Assert.InRange(fired!.Value, pause, pause + TimeSpan.FromMilliseconds(120));
    }

    private static async Task<string> RunAsync(ProcessStartInfo start)
    {
        start.RedirectStandardOutput = true;
        using var process = Process.Start(start)!;
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.Equal(0, process.ExitCode);
        return output;
    }

    /// <summary>True timestamps, with timers that run at another speed.</summary>
    private sealed class RawBeside(FakeTimeProvider timers, double speed) : TimeProvider
    {
        private readonly long _began = timers.GetTimestamp();

        public override long TimestampFrequency => timers.TimestampFrequency;

        public override long GetTimestamp() => (long)((timers.GetTimestamp() - _began) / speed);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            timers.CreateTimer(callback, state, dueTime, period);
    }
}

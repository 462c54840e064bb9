using ActorHa.Agent.Modules;
using ActorHa.Core;
using ActorHa.TestKit;

namespace ActorHa.Agent.Tests.Modules;

public sealed class JobSupervisorTests : IDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly ListLogger _log = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly JobSupervisor _jobs;
    private volatile bool _fails = true;
    private int _runs;

    public JobSupervisorTests()
    {
        _jobs = new JobSupervisor(new MemberName("applejack"), _time, _log);
        _jobs.Add("history", stop =>
        {
            Interlocked.Increment(ref _runs);
            return _fails ? throw new IOException("no space") : Task.Delay(Timeout.Infinite, stop);
        });
    }

    public void Dispose() => _stop.Dispose();

    [Fact]
    public async Task The_pause_before_a_restart_doubles_up_to_a_minute()
    {
        _ = _jobs.RunAsync(_stop.Token);
        foreach (var (index, seconds) in new[] { 1, 2, 4, 8, 16, 32, 60, 60 }.Index())
        {
            _time.Advance(TimeSpan.FromSeconds(seconds - 0.1));
            Assert.Equal((index + 1, 1), (_runs, _time.Armed));
            await FailAgainAfterAsync(0.1);
        }
    }

    [Fact]
    public async Task The_third_failure_in_a_row_raises_an_alarm_that_ends_when_the_job_has_run_for_three_minutes()
    {
        _ = _jobs.RunAsync(_stop.Token);
        await FailAgainAfterAsync(1);
        Assert.Empty(_jobs.Alarms);
        await FailAgainAfterAsync(2);
        var alarm = Assert.Single(_jobs.Alarms);
        Assert.Equal(("job-failing", "the background job \"history\" keeps failing on applejack: no space"), (alarm.Name, alarm.Because));

        _fails = false;
        _time.Advance(TimeSpan.FromSeconds(4));
        await Eventually.True(() => _runs == 4, "the job runs again");
        _time.Advance(TimeSpan.FromSeconds(179));
        Assert.Single(_jobs.Alarms);
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Empty(_jobs.Alarms);
    }

    [Fact]
    public async Task A_job_that_returns_is_not_restarted_and_a_stop_ends_the_others_without_a_failure()
    {
        var (once, before) = (0, _log.Lines.Count);
        _fails = false;
        _jobs.Add("traps", _ => Task.FromResult(++once));
        var all = _jobs.RunAsync(_stop.Token);
        _time.Advance(TimeSpan.FromHours(1));
        await _stop.CancelAsync();
        await Eventually.Done(all);
        Assert.Equal((1, 1, before), (once, _runs, _log.Lines.Count));
    }

    [Fact]
    public async Task A_stop_does_not_wait_for_the_pause()
    {
        var all = _jobs.RunAsync(_stop.Token);
        await _stop.CancelAsync();
        await Eventually.Done(all);
        Assert.Equal(1, _runs);
    }

    private Task FailAgainAfterAsync(double seconds)
    {
        var logged = _log.Lines.Count;
        _time.Advance(TimeSpan.FromSeconds(seconds));
        return Eventually.True(() => _log.Lines.Count > logged, "the next failure is logged");
    }
}

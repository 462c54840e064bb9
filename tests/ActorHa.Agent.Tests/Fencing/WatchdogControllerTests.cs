using ActorHa.Agent.Fencing;
using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.TestKit;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorHa.Agent.Tests.Fencing;

/// <summary>What becomes of an order at the device, act by act; and the thread around it.</summary>
public sealed class WatchdogControllerTests : IDisposable
{
    private static readonly WatchdogConfig Config = new("/dev/watchdog0", Sec(10), false, true);

    private readonly FakeWatchdog _device = new();
    private readonly WatchdogController _hand;
    private WatchdogOrder _order = WatchdogOrder.Nothing;
    private int _looks;
    private Instant _now = new(Sec(100).Ticks);

    public WatchdogControllerTests() => _hand = new WatchdogController(_ => _device, () => _order, () => _now);

    public void Dispose()
    {
        _hand.Dispose();
        _device.Dispose();
    }

    private static TimeSpan Sec(double seconds) => TimeSpan.FromSeconds(seconds);

    private WatchdogReport Turn(WatchdogMode mode, double until = 1000, WatchdogConfig? config = null)
    {
        _order = new(mode, config ?? Config, Sec(10), new Instant(Sec(until).Ticks), "a test says so");
        return _hand.Step();
    }

    [Fact]
    public void The_controller_opens_the_watchdog_sets_and_verifies_its_timeout_and_feeds_it()
    {
        var report = Turn(WatchdogMode.Feed);
        Assert.Equal((WatchdogCondition.Live, Sec(10)), (report.Condition, report.Timeout));
        Assert.Contains("i6300ESB", report.Detail, StringComparison.Ordinal);
        Turn(WatchdogMode.Feed);
        Assert.Equal(["open", "set 10", "feed"], _device.Acts);
    }

    [Theory]
    [InlineData(false, WatchdogCondition.Live)]
    [InlineData(true, WatchdogCondition.Failed)]
    public void A_pretimeout_is_cleared_before_the_timeout_is_shortened_or_the_device_is_refused(bool keeps, WatchdogCondition condition)
    {
        (_device.Facts, _device.KeepsPretimeout) = (_device.Facts with { Pretimeout = Sec(9) }, keeps);
        Assert.Equal(condition, Turn(WatchdogMode.Feed).Condition);
        Assert.Equal(keeps ? ["open", "clear pretimeout"] : ["open", "clear pretimeout", "set 10"], _device.Acts);
    }

    [Fact]
    public void A_pretimeout_is_not_cleared_without_the_right_to_feed()
    {
        (_device.Facts, _device.OnOpen) = (_device.Facts with { Pretimeout = Sec(9) }, () => _now += Sec(2000));
        Turn(WatchdogMode.Feed);
        Assert.Equal(["open"], _device.Acts);
    }

    [Fact]
    public void A_timer_that_only_raises_an_alarm_is_not_opened()
    {
        _device.Facts = _device.Facts with { IsAlarmOnly = true };
        Assert.Equal(WatchdogCondition.Failed, Turn(WatchdogMode.Feed).Condition);
        Assert.Empty(_device.Acts);
    }

    /// <summary>Intel's TCO timer resets after twice its time, and an order names the time until the reset.</summary>
    [Theory]
    [InlineData(10, 5)]
    [InlineData(11, 5)]
    [InlineData(20, 10)]
    public void A_timer_that_must_run_out_twice_is_set_to_half_also_after_a_restart(int ordered, int set)
    {
        _device.Facts = new("iTCO_wdt", true, true, false) { StopsAtReboot = true };
        _order = new(WatchdogMode.Hold, Config, Sec(ordered), new Instant(Sec(1000).Ticks), "a test says so");
        var report = _hand.Step();
        Assert.Equal((Sec(2 * set), Sec(set), true), (report.Timeout, report.Set, report.StopsAtReboot));
        // What was promised is what the next agent is given.
        using var next = new WatchdogController(
            _ => _device,
            () => _order with { Mode = WatchdogMode.Feed, Timeout = report.Timeout },
            () => _now);
        _device.Dispose();
        _device.Acts.Clear();
        Assert.Equal(report, next.Step());
        Assert.Equal(["open", $"set {set}"], _device.Acts);
    }

    [Theory]
    [InlineData("wdat_wdt", 5)]
    [InlineData("i6300ESB", 10)]
    public void Only_the_timer_of_the_firmware_is_set_to_half_when_the_order_says_that_it_counts_twice(string identity, int set)
    {
        _device.Facts = _device.Facts with { Identity = identity };
        Assert.Equal(Sec(10), Turn(WatchdogMode.Hold).Set);

        _order = _order with { FirmwareCountsTwice = true };
        var report = _hand.Step();

        Assert.Equal((Sec(10), Sec(set), Sec(set)), (report.Timeout, report.Set, _device.ReadTimeout()));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_report_says_whether_the_device_stays_open(bool staysOpen)
    {
        _device.OnOpen = () => _device.Facts = _device.Facts with { StaysOpen = staysOpen };
        Assert.Equal(staysOpen, Turn(WatchdogMode.Hold).StaysOpen);
    }

    [Fact]
    public void Past_its_deadline_the_watchdog_is_neither_opened_nor_fed()
    {
        Assert.Equal(WatchdogCondition.Closed, Turn(WatchdogMode.Feed, until: 100).Condition);
        Assert.Empty(_device.Acts);
        Turn(WatchdogMode.Feed);
        _device.Acts.Clear();
        _now += Sec(5);
        Turn(WatchdogMode.Feed, until: 105);
        Turn(WatchdogMode.Starve);
        Turn(WatchdogMode.Leave);
        Assert.Empty(_device.Acts);
    }

    [Fact]
    public void A_pause_while_opening_is_noticed_before_the_next_act()
    {
        _device.OnOpen = () => _now += Sec(8);
        Assert.Equal(WatchdogCondition.Closed, Turn(WatchdogMode.Feed, until: 105).Condition);
        Assert.Equal(["open"], _device.Acts);
        Assert.Equal(WatchdogCondition.Live, Turn(WatchdogMode.Feed, until: 110).Condition);
    }

    [Fact]
    public void An_order_that_comes_while_opening_is_obeyed_at_once()
    {
        _device.OnOpen = () => _order = _order with { Mode = WatchdogMode.Starve };
        Turn(WatchdogMode.Feed);
        Assert.Equal(["open"], _device.Acts);
    }

    [Theory]
    [InlineData("Software Watchdog", true, "software timer")]
    [InlineData("iTCO_wdt", false, "can be disabled by any process")]
    public void An_unreliable_watchdog_is_never_opened(string identity, bool nowayout, string why)
    {
        _device.Facts = new(identity, nowayout, true, false);
        var report = Turn(WatchdogMode.Hold);
        Assert.Equal(WatchdogCondition.Failed, report.Condition);
        Assert.Contains(why, report.Detail, StringComparison.Ordinal);
        Assert.Empty(_device.Acts);
        var lenient = Config with { ForceSoftdog = true, NeedsNowayout = false };
        _now += Sec(10);
        Assert.Equal(WatchdogCondition.Live, Turn(WatchdogMode.Hold, config: lenient).Condition);
    }

    [Fact]
    public void A_device_that_stops_when_closed_is_refused_and_switched_off_again()
    {
        _device.Facts = new("odd_wdt", false, false, false);
        _device.CanRelease = true;
        var report = Turn(WatchdogMode.Hold, config: Config with { NeedsNowayout = false });
        Assert.Contains("stops when its device is closed", report.Detail, StringComparison.Ordinal);
        Assert.Equal(WatchdogCondition.Failed, Turn(WatchdogMode.Hold, config: Config with { NeedsNowayout = false }).Condition);
        Assert.Equal(["open", "released"], _device.Acts);
    }

    [Fact]
    public void A_time_out_that_the_device_does_not_take_is_refused_and_the_host_not_reset_for_it()
    {
        _device.Takes = Sec(16);
        Assert.Contains("set 16 s instead of a timeout of 10 s", Turn(WatchdogMode.Hold).Detail, StringComparison.Ordinal);
        Assert.Equal(WatchdogCondition.Failed, Turn(WatchdogMode.Hold).Condition);
        Assert.Equal(["open", "set 10", "feed"], _device.Acts);
        // Under a promise it must not run longer than promised.
        Turn(WatchdogMode.Feed);
        Assert.Equal(3, _device.Acts.Count);
    }

    [Fact]
    public void A_released_watchdog_is_disabled_or_else_fed_with_its_longest_timeout()
    {
        Turn(WatchdogMode.Feed);
        Assert.Equal(WatchdogCondition.Closed, Turn(WatchdogMode.Release).Condition);
        Turn(WatchdogMode.Release);
        Assert.Equal(["open", "set 10", "set 600", "feed"], _device.Acts);
        _device.CanRelease = true;
        Assert.Equal(WatchdogCondition.Closed, Turn(WatchdogMode.Release).Condition);
        Assert.Equal("released", _device.Acts[^1]);
        Turn(WatchdogMode.Release);
        Assert.Equal(5, _device.Acts.Count);
    }

    [Fact]
    public void A_watchdog_that_is_needed_again_gets_the_currently_configured_timeout()
    {
        Turn(WatchdogMode.Feed);
        Turn(WatchdogMode.Release);
        _order = _order with { Mode = WatchdogMode.Hold, Timeout = Sec(15), Releases = 1 };
        var report = _hand.Step();
        Assert.Equal((WatchdogCondition.Live, Sec(15), 1), (report.Condition, report.Timeout, report.Releases));
        Turn(WatchdogMode.Release);
        Assert.Equal(["open", "set 10", "set 600", "set 15", "set 600"], _device.Acts);
    }

    [Fact]
    public void A_release_that_was_over_before_it_was_seen_is_answered_all_the_same()
    {
        var before = Turn(WatchdogMode.Feed);
        _order = _order with { Mode = WatchdogMode.Hold, Releases = 1 };
        Assert.Equal(before with { Releases = 1 }, _hand.Step());
    }

    [Fact]
    public void A_release_never_shortens_the_time_out()
    {
        _device.Most = Sec(100);
        _order = new(WatchdogMode.Hold, Config, Sec(90), default, "a test says so");
        _hand.Step();
        Turn(WatchdogMode.Release);
        Turn(WatchdogMode.Release);
        Assert.Equal(["open", "set 90", "feed"], _device.Acts);
    }

    [Fact]
    public void A_timer_that_a_dead_agent_left_running_is_fed_where_nothing_binds_the_host()
    {
        _device.Facts = _device.Facts with { Running = true };
        Assert.Equal(WatchdogCondition.Closed, Turn(WatchdogMode.Release).Condition);
        Turn(WatchdogMode.Release);
        Turn(WatchdogMode.Release);
        Assert.Equal(["open", "set 600", "feed"], _device.Acts);
        Assert.Equal(WatchdogCondition.Live, Turn(WatchdogMode.Hold).Condition);
        Assert.Equal(["open", "set 600", "feed", "set 10"], _device.Acts);
    }

    [Fact]
    public void A_check_of_an_idle_watchdog_does_not_delay_its_opening()
    {
        Assert.Equal(WatchdogCondition.Closed, Turn(WatchdogMode.Release).Condition);
        Assert.Equal(WatchdogCondition.Live, Turn(WatchdogMode.Hold).Condition);
        Assert.Equal(["open", "set 10"], _device.Acts);
    }

    [Theory]
    [InlineData(WatchdogMode.Leave)]
    [InlineData(WatchdogMode.Starve)]
    public void A_timer_that_was_left_running_is_left_alone_under_every_other_order(WatchdogMode mode)
    {
        _device.Facts = _device.Facts with { Running = true };
        Turn(mode);
        Turn(WatchdogMode.Feed, until: 100);
        Assert.Empty(_device.Acts);
    }

    [Fact]
    public void A_missing_watchdog_is_reported_before_it_is_needed()
    {
        _device.Fault = "there is no /dev/watchdog0";
        Assert.Equal((WatchdogCondition.Failed, "there is no /dev/watchdog0"),
            (Turn(WatchdogMode.Release).Condition, Turn(WatchdogMode.Release).Detail));
        _device.Fault = null;
        _now += Sec(10);
        Assert.Equal(WatchdogCondition.Closed, Turn(WatchdogMode.Release).Condition);
        Assert.Empty(_device.Acts);
    }

    [Fact]
    public void A_missing_or_failing_watchdog_is_reported_and_retried()
    {
        _device.Fault = "there is no /dev/watchdog0";
        Assert.Equal("there is no /dev/watchdog0", Turn(WatchdogMode.Hold).Detail);
        _device.Fault = null;
        Assert.Equal(WatchdogCondition.Failed, Turn(WatchdogMode.Hold).Condition);
        _now += Sec(10);
        Assert.Equal(WatchdogCondition.Live, Turn(WatchdogMode.Hold).Condition);
        _device.Fault = "takes no feeding";
        Assert.Equal((WatchdogCondition.Failed, "takes no feeding"), (Turn(WatchdogMode.Feed).Condition, Turn(WatchdogMode.Feed).Detail));
    }

    [Fact]
    public void At_exit_an_armed_watchdog_keeps_its_timeout_and_an_unarmed_one_gets_a_long_one()
    {
        Turn(WatchdogMode.Feed);
        _hand.Dispose();
        Assert.Equal(["open", "set 10", "closed"], _device.Acts);

        _device.Acts.Clear();
        _device.Most = Sec(200);
        Turn(WatchdogMode.Hold);
        _hand.Dispose();
        Assert.Equal(["open", "set 10", "set 120", "closed"], _device.Acts);
    }

    [Fact]
    public async Task The_thread_feeds_until_its_deadline_and_reports_changes_of_the_device()
    {
        var said = new List<WatchdogReport>();
        var now = _now.Ticks;
        using (var thread = new WatchdogThread(_ => _device, () =>
            { Interlocked.Increment(ref _looks); return new Instant(Interlocked.Read(ref now)); }))
        {
            thread.Connect(r => { lock (said) said.Add(r); }, NullLogger.Instance);
            thread.Hold(new(WatchdogMode.Feed, Config, Sec(10), new Instant(Sec(106).Ticks), "a test says so"));
            await Eventually.True(() =>
                { lock (said) return said is [{ Condition: WatchdogCondition.Live }] && _device.Fed >= 2; }, "it feeds");
            Interlocked.Exchange(ref now, Sec(106).Ticks);
            // Two looks at the clock after the deadline are two turns: what fed before it has ended.
            var looks = Volatile.Read(ref _looks);
            await Eventually.True(() => Volatile.Read(ref _looks) >= looks + 3, "it looks at the clock");
            var fed = _device.Fed;
            await Eventually.True(() => Volatile.Read(ref _looks) >= looks + 6, "it looks at the clock again");
            Assert.Equal(fed, _device.Fed);
        }
        Assert.Equal("closed", _device.Acts[^1]);
    }
}

using System.Collections.Concurrent;
using ActorHa.Agent.Fencing;
using ActorHa.Agent.Tests.Os;
using ActorHa.Core;
using ActorHa.TestKit;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorHa.Agent.Tests.Fencing;

/// <summary>The permission to feed belongs to the boot: the next agent inherits the last order's deadline, and nothing more.</summary>
public sealed class FeedDeadlineTests : IDisposable
{
    private static readonly BootId Boot = new("0f8fad5b-d9cb-469f-a165-70867728950e");
    private static readonly WatchdogConfig Config = new("/dev/watchdog1", TimeSpan.FromSeconds(12), true, false);

    private readonly TempFolder _folder = new();
    private readonly FakeWatchdog _device = new();
    private long _nowTicks = At(100).Ticks;
    private int _clockReadings;

    private WatchdogOrder? Inherited => new FeedDeadlineFile(_folder.Path, Boot).Inherited;

    private string StoredFile => Assert.Single(Directory.GetFiles(_folder.Path));

    public void Dispose()
    {
        _device.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public void An_order_binds_the_next_agent_as_soon_as_it_is_given_also_if_it_lowers_the_deadline()
    {
        using var agent = StartAgent();
        foreach (var order in new[] { FeedUntil(165), FeedUntil(166), FeedUntil(115) })
        {
            agent.Hold(order);
            Assert.Equal(order, Inherited! with { Because = order.Because });
        }
    }

    [Fact]
    public void The_next_agent_inherits_that_the_timer_counts_twice()
    {
        using var agent = StartAgent();
        agent.Hold(FeedUntil(165) with { FirmwareCountsTwice = true });

        Assert.True(Inherited!.FirmwareCountsTwice);
        Assert.StartsWith("2-raw ", File.ReadAllText(StoredFile));
    }

    [Theory]
    [InlineData(1, "fea0d627", 40, 125)]
    [InlineData(2, "f41eb8b9", -40, 205)]
    public void A_deadline_of_0_8_0_is_converted_from_the_slewed_clock(int format, string checksum, int slewedAhead, int deadline)
    {
        var fields = $"{format} {Boot} /dev/watchdog1 True False 120000000 120000000 {At(165).Ticks}";
        File.WriteAllText(Path.Combine(_folder.Path, "watchdog.deadline"), $"{fields}\n{checksum}\n");

        var order = new FeedDeadlineFile(_folder.Path, Boot, TimeSpan.FromSeconds(slewedAhead)).Inherited!;

        Assert.Equal((Config, At(deadline), format == 2), (order.Config, order.Until, order.FirmwareCountsTwice));
    }

    [Fact]
    public void A_deadline_on_the_raw_clock_is_not_converted()
    {
        LeaveDeadline(165);
        Assert.Equal(At(165), new FeedDeadlineFile(_folder.Path, Boot, TimeSpan.FromSeconds(40)).Inherited!.Until);
    }

    [Theory]
    [InlineData(WatchdogMode.Starve)]
    [InlineData(WatchdogMode.Release)]
    [InlineData(WatchdogMode.Hold)]
    [InlineData(WatchdogMode.Leave)]
    public void Any_other_order_ends_the_permission(WatchdogMode mode)
    {
        LeaveDeadline(165);
        using var agent = StartAgent();
        agent.Hold(FeedUntil(165) with { Mode = mode });
        Assert.Null(Inherited);
    }

    [Fact]
    public void The_file_of_another_boot_permits_nothing()
    {
        LeaveDeadline(165);
        Assert.Null(new FeedDeadlineFile(_folder.Path, new("7c9e6679-7425-40de-944b-e07fc1f90ae7")).Inherited);
    }

    [Fact]
    public void A_file_that_is_cut_short_or_has_a_changed_character_permits_nothing()
    {
        LeaveDeadline(165);
        var whole = File.ReadAllText(StoredFile);
        for (var at = 0; at < whole.Length; at++)
        {
            File.WriteAllText(StoredFile, whole[..at]);
            Assert.Null(Inherited);
            File.WriteAllText(StoredFile, $"{whole[..at]}{(char)(whole[at] ^ 1)}{whole[(at + 1)..]}");
            Assert.Null(Inherited);
        }
    }

    [Fact]
    public void A_deadline_that_cannot_be_lowered_is_removed()
    {
        LeaveDeadline(165);
        Directory.CreateDirectory($"{StoredFile}.new");
        LeaveDeadline(115);
        Assert.Null(Inherited);
    }

    [Fact]
    public void A_file_that_cannot_be_changed_ends_the_agent_only_if_it_permits_more_than_the_order()
    {
        LeaveDeadline(165);
        using var agent = StartAgent();
        // A folder in the file's place can be neither replaced nor deleted like a file, not even by root.
        var path = StoredFile;
        File.Delete(path);
        Directory.CreateDirectory(path);

        agent.Hold(FeedUntil(166));
        Assert.Throws<IOException>(() => agent.Hold(FeedUntil(164)));
        Assert.Throws<IOException>(() => agent.Hold(FeedUntil(166) with { Timeout = TimeSpan.FromSeconds(8) }));
        Assert.Throws<IOException>(() => agent.Hold(FeedUntil(166) with { Mode = WatchdogMode.Starve }));
    }

    [Fact]
    public async Task A_new_agent_feeds_without_an_order_and_its_decision_loop_gets_the_report_later()
    {
        LeaveDeadline(165);
        using var agent = StartAgent();
        Assert.Equal(At(165), agent.InheritedFeedUntil);
        await Eventually.True(() => _device.Fed > 0, "it feeds");

        var reports = new ConcurrentQueue<WatchdogReport>();
        agent.Connect(reports.Enqueue, NullLogger.Instance);
        await Eventually.True(() => !reports.IsEmpty, "it reports");
        Assert.Equal((WatchdogCondition.Live, TimeSpan.FromSeconds(10)), (reports.Single().Condition, reports.Single().Timeout));
    }

    [Fact]
    public async Task Agents_that_keep_crashing_do_not_touch_the_timer_after_the_deadline()
    {
        LeaveDeadline(165);
        using (StartAgent()) await Eventually.True(() => _device.Fed > 0, "it feeds");
        _device.Acts.Clear();
        Interlocked.Exchange(ref _nowTicks, At(165).Ticks);

        var before = _clockReadings;
        using (StartAgent()) await Eventually.True(() => Volatile.Read(ref _clockReadings) > before + 4, "it has made several steps");
        Assert.Empty(_device.Acts);
        Assert.Equal(At(165), Inherited!.Until);
    }

    private static Instant At(int second) => new(TimeSpan.FromSeconds(second).Ticks);

    private static WatchdogOrder FeedUntil(int second) => new(WatchdogMode.Feed, Config, TimeSpan.FromSeconds(10), At(second), "a test");

    private void LeaveDeadline(int second) => new FeedDeadlineFile(_folder.Path, Boot).Store(FeedUntil(second));

    private WatchdogThread StartAgent() => new(_ => _device, Now, deadline: new(_folder.Path, Boot));

    private Instant Now()
    {
        Interlocked.Increment(ref _clockReadings);
        return new(Interlocked.Read(ref _nowTicks));
    }
}

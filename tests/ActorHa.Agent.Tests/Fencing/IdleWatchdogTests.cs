using ActorHa.Agent.Fencing;
using ActorHa.Core;

namespace ActorHa.Agent.Tests.Fencing;

/// <summary>A new agent without a majority, or without a configured watchdog, finds a running timer.</summary>
public sealed class IdleWatchdogTests : IDisposable
{
    private static readonly WatchdogConfig Config = new("/dev/watchdog1", TimeSpan.FromSeconds(10), false, true);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorha-idle-");
    private readonly FakeWatchdog _device = new();
    private WatchdogOrder _order = WatchdogOrder.Nothing;

    public void Dispose()
    {
        _device.Dispose();
        _folder.Delete(true);
    }

    [Theory]
    [InlineData(WatchdogMode.Leave, 600, "open feed")]
    [InlineData(WatchdogMode.Release, 600, "open feed")]
    [InlineData(WatchdogMode.Starve, 600, "")]
    [InlineData(WatchdogMode.Leave, 300, "")]
    [InlineData(WatchdogMode.Leave, 10, "")]
    public void It_is_fed_only_if_its_timeout_shows_that_it_is_not_armed(WatchdogMode mode, int seconds, string acts)
    {
        ReleaseInEarlierAgent();
        using var next = AgentThatFinds(seconds);
        Follow(next, mode, null);
        Assert.Equal(acts, string.Join(' ', _device.Acts));
    }

    [Fact]
    public void Another_programs_timer_is_left_alone()
    {
        using var first = AgentThatFinds(600);
        Follow(first, WatchdogMode.Leave, Config);
        Assert.Empty(_device.Acts);
    }

    [Fact]
    public void It_is_no_longer_idle_once_it_has_been_set_for_arming()
    {
        ReleaseInEarlierAgent();
        using var next = AgentThatFinds(600);
        Follow(next, WatchdogMode.Leave, null);
        Follow(next, WatchdogMode.Hold, Config);
        Follow(next, WatchdogMode.Leave, Config);
        Assert.Equal(["open", "feed", "set 10", "feed"], _device.Acts);
    }

    private void ReleaseInEarlierAgent()
    {
        using var earlier = AgentThatFinds(10);
        Follow(earlier, WatchdogMode.Release, Config);
    }

    private WatchdogController AgentThatFinds(int seconds)
    {
        _device.Acts.Clear();
        _device.Facts = _device.Facts with { Running = true, Timeout = TimeSpan.FromSeconds(seconds) };
        return new(Make, () => _order, () => default, new(_folder.FullName));
    }

    private FakeWatchdog Make(WatchdogConfig config)
    {
        Assert.Equal(Config.Device, config.Device);
        return _device;
    }

    private void Follow(WatchdogController controller, WatchdogMode mode, WatchdogConfig? config)
    {
        _order = new(mode, config, Config.Timeout, default, "a test says so");
        controller.Step();
        controller.Step();
    }
}

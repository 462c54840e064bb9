using ActorHa.Agent.Fencing;
using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Agent.Tests.Fencing;

#pragma warning disable CA1001 // The bench disposes of its devices.
/// <summary>Arming where nothing but the power shows that a plug is the host's.</summary>
public sealed class FencePlugsTests
{
    private static readonly MemberName Host = new("applejack");
    private readonly PowerOnly device = new();

    private async Task<Protection> Check(bool alive, bool armed)
    {
        var state = PowerOnly.Site(Host, "192.0.2.7");
        var print = Arming.Fingerprint(state, Host);
        if (armed) state = state.With(Host, h => h with { Armed = print });
        await using var bench = new FencePlugs((_, _, _) => device);
        bench.UpdateState(state);
        return await bench.CheckAsync(Host, print, alive, TimeSpan.FromSeconds(1), new Instant(0), default);
    }

    [Theory]
    [InlineData(Power.On, true, false, true)] // arms
    [InlineData(Power.On, true, true, true)]
    [InlineData(Power.On, false, true, true)]
    [InlineData(Power.On, false, false, false)] // a host that nobody hears shows nothing
    [InlineData(Power.Off, false, true, true)] // as it is after a fence
    [InlineData(Power.Off, false, false, false)]
    [InlineData(Power.Off, true, true, false)] // another's plug, or a device that lies
    [InlineData(Power.Off, true, false, false)]
    public async Task A_plug_is_the_hosts_when_it_read_on_while_the_host_was_heard(Power shown, bool alive, bool armed, bool ready)
    {
        device.Shown = shown;
        var protection = await Check(alive, armed);
        Assert.Equal((ready, false), (protection.Ready, protection.Wrong));
        Assert.Equal(
            shown == Power.Off && alive,
            protection.Detail.Contains("the plug belongs to another machine, or the device is wrong", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_device_that_identifies_its_host_needs_no_heartbeats_to_be_armed()
    {
        device.Shown = null;
        Assert.True((await Check(alive: false, armed: false)).Ready);
    }

    /// <summary>Levels are tried in order, and an unverified one could be the plug of the surviving host.</summary>
    [Theory]
    [InlineData("ready", "ready", false, true, false)]
    [InlineData("ready", "dark", false, false, false)]
    [InlineData("dark", "ready", false, false, false)]
    [InlineData("ready", "dark", true, true, false)]
    [InlineData("dark", "ready", true, true, false)]
    [InlineData("dark", "dark", true, false, false)]
    [InlineData("ready", "wrong", true, false, true)]
    [InlineData("wrong", "ready", true, false, true)]
    public async Task Each_level_is_proven_before_it_is_relied_on(string first, string second, bool armed, bool ready, bool wrong)
    {
        var site = PowerOnly.Site(Host, "192.0.2.7");
        var state = site with
        {
            Config = site.Config with
            {
                Hosts = site.Config.Hosts.SetItem(Host, site.Config.Hosts[Host]
            with
                { Fencing = [new FenceLevel([new FencePlug("ipmi", first)]), new FenceLevel([new FencePlug("ipmi", second)])] })
            }
        };
        var print = Arming.Fingerprint(state, Host);
        await using var bench = new FencePlugs((_, _, plug) => new PowerOnly
        {
            Says = new ProtectionCheck(
            plug == "ready", $"it is {plug}", TimeSpan.FromMilliseconds(plug == "ready" ? 7 : 9))
            { Wrong = plug == "wrong" }
        });
        bench.UpdateState(armed ? state.With(Host, h => h with { Armed = print }) : state);
        var protection = await bench.CheckAsync(Host, print, alive: true, TimeSpan.FromSeconds(1), new Instant(0), default);
        Assert.Equal((ready, wrong, $"it is {first} | it is {second}"), (protection.Ready, protection.Wrong, protection.Detail));
        Assert.Equal(ready ? TimeSpan.FromMilliseconds(7) : null, protection.RoundTrip);
    }

    /// <summary>Two at once waited for each other's questions, and a chassis that is well was called silent until the next check.</summary>
    [Fact]
    public async Task Checks_ask_their_devices_one_after_the_other()
    {
        var well = new ProtectionCheck(true, "it is well", TimeSpan.Zero);
        var (first, asked) = (new TaskCompletionSource<ProtectionCheck>(), 0);
        device.Checking = () => ++asked == 1 ? first.Task : Task.FromResult(well);
        var state = PowerOnly.Site(Host, "192.0.2.7");
        await using var bench = new FencePlugs((_, _, _) => device);
        bench.UpdateState(state);
        Task<Protection> Begin() =>
            bench.CheckAsync(Host, Arming.Fingerprint(state, Host), true, TimeSpan.FromSeconds(1), new Instant(0), default);
        var (one, two) = (Begin(), Begin());
        Assert.Equal(1, asked);
        first.SetResult(well);
        Assert.True((await one).Ready);
        Assert.True((await two).Ready);
        Assert.Equal(2, asked);
    }

    [Fact]
    public void Another_option_of_a_device_without_an_address_is_another_mapping()
    {
        string Print(string ip) => Arming.Fingerprint(PowerOnly.Site(Host, ip), Host);
        Assert.NotEqual(Print("192.0.2.7"), Print("192.0.2.8"));
        Assert.Contains("192.0.2.7", Print("192.0.2.7"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_plug_that_would_leave_its_host_off_is_not_armed_but_stays_so(bool armed)
    {
        var check = new ProtectionCheck(true, "on", TimeSpan.Zero) { Shown = Power.On, Warning = "it stays off", PreventsArming = true };
        Assert.Equal(armed, FencePlugs.Weigh(check, alive: true, armed).Ready);
    }
}

using ActorHa.Core;
using ActorHa.Drivers.Fencing.FenceAgent;
using ActorHa.Drivers.Fencing.Ipmi;
using ActorHa.Drivers.Tests.Fencing.Contract;
using ActorHa.Ports;
using ActorHa.Testing;

namespace ActorHa.Drivers.Tests.Fencing;

/// <summary>The driver <c>ipmi</c>, with the real ipmitool and ipmi_sim. The contract tests have what it shares with others.</summary>
[Trait("Needs", "root")]
public sealed class IpmiTests
{
    private static readonly TimeSpan Generous = TimeSpan.FromSeconds(30);
    private static readonly Guid Uuid = Guid.Parse(HttpWorld.Host.Uuid);

    [NeedsFact(IpmiWorld.Programs, root: true)]
    public async Task A_failure_names_its_cause()
    {
        await using var world = new IpmiWorld(Generous);
        Assert.Contains("refuses the password", await WhyAsync(Bmc(world, password: "wrong")));
        Assert.Contains("does not know the user", await WhyAsync(Bmc(world, options => options with { User = "nobody" })));
        Assert.Contains("refuses cipher suite 17", await WhyAsync(Bmc(world, options => options with { Cipher = 17 })));
        world.Darken();
        Assert.Contains("does not answer", await WhyAsync(Bmc(world, options => options with { Timeout = TimeSpan.FromSeconds(1) })));

        static async Task<string> WhyAsync(IpmiBmc bmc)
        {
            var reading = await bmc.ReadAsync(TimeSpan.Zero, default);
            Assert.Equal(Power.Unknown, reading.Power);
            return reading.Detail;
        }
    }

    [NeedsFact(IpmiWorld.Programs, root: true)]
    public async Task The_hosts_uuid_is_recognised_in_each_byte_order()
    {
        byte[][] orders = [Uuid.ToByteArray(), Uuid.ToByteArray(true), [.. Enumerable.Reverse(Uuid.ToByteArray(true))]];
        foreach (var guid in orders)
        {
            await using var world = new IpmiWorld(Generous, guid);
            Assert.True((await CheckAsync(Bmc(world))).IdentifiesHost);
        }
    }

    [NeedsFact(IpmiWorld.Programs, root: true)]
    public async Task Another_guid_is_reported_and_another_members_is_wrong_unless_the_check_is_off()
    {
        var guid = new Guid("another machine."u8);
        await using var world = new IpmiWorld(Generous, guid.ToByteArray());
        var (checking, trusting) = (Bmc(world), Bmc(world, options => options with { ChecksGuid = false }));
        var check = await CheckAsync(checking);
        Assert.Equal((false, false, $"{guid}"), (check.Wrong, check.IdentifiesHost, check.ForeignGuid));
        checking.Exclude([$"{guid}"]);
        trusting.Exclude([$"{guid}"]);
        Assert.True(await CheckAsync(checking) is { Ready: false, Wrong: true });
        Assert.True(await CheckAsync(trusting) is { Ready: true, Shown: Power.On, ForeignGuid: Bmcs.NoGuid });
    }

    [NeedsFact(IpmiWorld.Programs, root: true)]
    public async Task A_bmc_without_a_guid_is_ready_and_asks_for_a_drill()
    {
        await using var world = new IpmiWorld(Generous, new byte[16]);
        var check = await CheckAsync(Bmc(world));
        Assert.True(check.Ready, check.Detail);
        Assert.Equal((false, Bmcs.NoGuid), (check.IdentifiesHost, check.ForeignGuid));
        Assert.Contains("drill", check.Detail);
    }

    [NeedsFact(IpmiWorld.Programs, root: true)]
    public async Task A_stamp_that_expires_while_ipmitool_starts_sends_no_command()
    {
        await using var world = new IpmiWorld(Generous);
        var bmc = Bmc(world, options => options with { Cipher = 3 }, time: new RacingClock());
        Assert.Equal(SwitchResult.NotSent, (await bmc.ForceOffAsync(bmc.Stamp(), Generous, default)).Result);
        Assert.True(world.HasPower);
    }

    [NeedsFact(IpmiWorld.Programs, root: true)]
    public async Task A_power_policy_that_leaves_the_host_off_is_a_warning_with_its_command()
    {
        // ipmi_sim always reports "always off".
        await using var world = new IpmiWorld(Generous);
        var check = await CheckAsync(Bmc(world));
        Assert.Equal((true, false), (check.Ready, check.PreventsArming));
        Assert.Matches("policy is \"always off\".*ipmitool chassis policy always-on", check.Warning);
    }

    [Theory]
    [InlineData(0x21, true)]
    [InlineData(0x41, false)]
    [InlineData(0x61, false)]
    public void Last_state_is_a_warning_but_always_on_and_an_unknown_policy_are_not(byte status, bool isWarning) =>
        Assert.Equal(isWarning, Drivers.Fencing.PowerRestorePolicy.WarningOfIpmi("ipmi", status) is not null);

    private static Task<ProtectionCheck> CheckAsync(IpmiBmc bmc) => bmc.CheckAsync([], Generous, default);

    private static IpmiBmc Bmc(
        IpmiWorld world, Func<IpmiOptions, IpmiOptions>? change = null, string? password = null, TimeProvider? time = null)
    {
        var options = IpmiOptions.Parse(world.Options.ToDictionary());
        password ??= world.Password.RevealText();
        var bmc = new IpmiBmc(change?.Invoke(options) ?? options, world.Plug, password, time ?? TimeProvider.System);
        bmc.Expect(HttpWorld.Host, new(1));
        return bmc;
    }

    /// <summary>A stamp is in time at the first look at this clock, and too old at the second.</summary>
    private sealed class RacingClock : TimeProvider
    {
        private long _now;

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => _now += FenceAgentStamp.LatestStart.Ticks;
    }
}

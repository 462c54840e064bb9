using System.Collections.Immutable;
using System.Net;
using ActorHa.Agent.Fencing;
using ActorHa.Agent.Tests.Os;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Drivers.Fencing;
using ActorHa.Hooks;
using ActorHa.Setup;
using ActorHa.Testing;

namespace ActorHa.Agent.Tests.Fencing;

public sealed class FenceFileMonitorTests
{
    [NeedsFact("sh unshare", root: true), Trait("Needs", "root")]
    public async Task An_installed_agent_and_a_corrected_password_work_without_a_restart()
    {
        using var root = new TempFolder();
        var (host, applejack) = (new LocalMachine(root.Path, (_, _) => null), new MemberName("applejack"));
        var files = new SetupFiles(host);
        var authority = Certificates.NewAuthority("office", DateTimeOffset.UtcNow);
        var self = MemberAddress.At("witness", IPAddress.Parse("192.0.2.13"));
        var passwords = new Dictionary<string, string> { ["ipmi-password"] = "wrong" };
        MemberAddress[] peers = [MemberAddress.At("applejack", IPAddress.Parse("192.0.2.11"))];
        files.Install(new("office", self, true, peers, authority, new string('a', 64), passwords), authority);
        var secrets = new SecretStore(MemberSettingsReader.Load(files.Member).Whole());
        var state = PowerOnly.Site(applejack, "192.0.2.7");
        var options = ImmutableSortedDictionary<string, string>.Empty.Add("agent", "fence_ipmilan").Add("secrets", "password");
        state = state with { Config = state.Config with { Devices = state.Config.Devices.SetItem("ipmi", new("fence-agent", options)) } };
        await using var registry = new FenceDeviceRegistry(secrets) { AgentFolder = host.At("/usr/sbin") };
        await using var plugs = new FencePlugs(registry.Make);
        plugs.UpdateState(state);
        var checks = 0;
        var monitor = new FenceFileMonitor(host, secrets, plugs, () => checks++);
        async Task<(int, Power)> LookAsync()
        {
            await monitor.LookAsync(state.Config);
            return (checks, (await plugs.ReadAsync(applejack, 0, TimeSpan.FromMinutes(1), default)).Power);
        }

        Assert.Equal((0, Power.Unknown), await LookAsync());
        var agent = host.At("/usr/sbin/fence_ipmilan");
        SetupFiles.WritePublic(agent, "#!/bin/sh\ngrep -qx password=right && echo 'Status: ON'\n");
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(agent, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        Assert.Equal((1, Power.Unknown), await LookAsync());
        SetupFiles.WritePrivate(files.PasswordFile("ipmi-password"), "right\n");
        Assert.Equal((2, Power.On), await LookAsync());
        Assert.Equal((2, Power.On), await LookAsync());
    }
}

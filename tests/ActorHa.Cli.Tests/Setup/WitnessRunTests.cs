using System.Net.Sockets;
using System.Runtime.Versioning;
using ActorHa.Cli.Witness;
using ActorHa.Setup.Services;
using ActorHa.Testing;
using static ActorHa.Setup.Services.MemberServices;

namespace ActorHa.Cli.Tests.Setup;

/// <summary><c>actorha witness run</c> with scripts as etcd, the agent and the join. ContainerWitnessTests has the image.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class WitnessRunTests : IDisposable
{
    private readonly TestMachine _machine = new();
    private readonly StringWriter _printed = new();
    private readonly CancellationTokenSource _stop = new(TimeSpan.FromMinutes(2));

    public WitnessRunTests()
    {
        _machine.With(WitnessContainer.Marker, "").With("/proc/mounts", "/dev/sda1 /data ext4 rw 0 0\n").With("/env", "# A=1\nNAME=a=b\n");
        _machine.With("/service", "echo started $1 $NAME\nexec sleep 300\n");
        foreach (var service in (string[])[Etcd, Agent])
            _machine.With(
                $"{UnitCommand.Folder}/{service}.service",
                $"[Service]\nEnvironmentFile=/env\nExecStart=/bin/sh {_machine.Host.At("/service")} \\\n  --flag\n");
    }

    private IServiceControl Services => Of(_machine.Host);

    public void Dispose()
    {
        _stop.Cancel();
        _stop.Dispose();
        _printed.Dispose();
        _machine.Dispose();
    }

    [NeedsTheory("sh")]
    [InlineData("overlay / overlay rw 0 0")]
    [InlineData("tmpfs /data tmpfs rw 0 0")]
    public async Task It_refuses_to_run_without_a_volume_on_a_disk(string mounts)
    {
        _machine.With("/proc/mounts", mounts).Found();
        Assert.Equal(ExitCodes.Refused, await RunAsync());
        Assert.Contains("add -v actorha-witness:/data", $"{_printed}");
    }

    [NeedsTheory("sh")]
    [InlineData(null, "set ACTORHA_TOKEN")]
    [InlineData("ah1-used", "join: ah1-used is refused")]
    public async Task A_new_volume_needs_a_token_that_is_accepted(string? token, string cause)
    {
        JoinIs("echo $(cat) is refused >&2; exit 1");
        Assert.Equal(ExitCodes.Refused, await RunAsync(token));
        Assert.Contains(cause, $"{_printed}");
    }

    [NeedsFact("sh")]
    public async Task A_join_that_dies_without_a_word_is_logged()
    {
        JoinIs("cat >/dev/null; kill -SEGV $$");
        Assert.Equal(ExitCodes.Refused, await RunAsync("ah1-new"));
        Assert.Contains("actorha join has failed with exit code 139, by signal 11", $"{_printed}");
    }

    [NeedsFact("sh")]
    public async Task An_excluded_volume_uses_the_token_and_keeps_running_if_that_is_refused()
    {
        JoinIs("echo $(cat) is refused >&2; exit 1");
        _machine.Found();
        await using var agent = await FakeAgent.StartAsync();
        agent.Answers["GET /status"] = Samples.InTrouble with { Situation = new("witness", "", "", null, false) { Kind = "excluded" } };
        var run = RunAsync("ah1-old", agent.Socket);
        await AwaitLogAsync("for a new token, run actorha member replace");
        Assert.Contains("join: ah1-old is refused", Services.ReadLog());
        await _stop.CancelAsync();
        Assert.Equal(ExitCodes.Ok, await run);
    }

    [NeedsFact("sh")]
    public async Task A_volume_that_has_joined_ignores_the_token_and_its_agent_stops_before_its_etcd()
    {
        _machine.With($"/data/{Etcd}.enabled", "").With($"/data/{Agent}.enabled", "").Found();
        var run = RunAsync("ah1-used");
        await AwaitLogAsync($"{Etcd}: started --flag a=b");
        await AwaitLogAsync($"{Agent}: started");
        await _stop.CancelAsync();
        Assert.Equal(ExitCodes.Ok, await run);
        Assert.EndsWith($"{Agent}: it has stopped\n{Etcd}: it has stopped\n", $"{_printed}");
    }

    [NeedsFact("sh")]
    public async Task A_service_that_exits_is_started_again_until_it_is_disabled()
    {
        _machine.With("/service", "[ -e $0.ran ] || { touch $0.ran; exit 7; }\necho second run\nexec sleep 300\n").Found();
        var run = RunAsync();
        await AwaitLogAsync("has joined already");
        Services.Enable(Etcd);
        await AwaitLogAsync("second run");
        Assert.Equal((true, false), (Services.IsActive(Etcd), Services.IsActive(Agent)));
        Services.Disable(Etcd);
        Assert.False(Services.IsActive(Etcd));
        Assert.Empty(Directory.GetFiles(_machine.Host.At("/data"), "*.enabled"));
        await _stop.CancelAsync();
        await run;
        Assert.Throws<IOException>(() => Services.Restart(Etcd, waits: true));
    }

    [NeedsFact("sh")]
    public async Task An_agent_that_stops_notifying_is_killed_and_started_again()
    {
        File.AppendAllText(_machine.Host.At($"{UnitCommand.Folder}/{Agent}.service"), "WatchdogSec=1\n");
        _machine.With("/service", "echo notifies $NOTIFY_SOCKET\nexec sleep 300\n").With($"/data/{Agent}.enabled", "").Found();
        var run = RunAsync();
        var path = _machine.Host.At($"/run/actorha/{Agent}.notify");
        await AwaitLogAsync($"notifies {path}");
        using var agent = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        agent.SendTo("WATCHDOG=1"u8, new UnixDomainSocketEndPoint(path));
        await AwaitLogAsync("it has exited with code 137, and is started again");
        await _stop.CancelAsync();
        Assert.Equal(ExitCodes.Ok, await run);
    }

    [NeedsFact("sh")]
    public async Task A_second_container_on_the_volume_is_refused()
    {
        using var first = WitnessVolume.Open(_machine.Host);
        Assert.Equal(ExitCodes.Refused, await RunAsync());
        Assert.Contains("another container uses it", $"{_printed}");
    }

    private void JoinIs(string script)
    {
        _machine.With("/usr/bin/actorha", $"#!/bin/sh\n{script}\n");
        File.SetUnixFileMode(_machine.Host.At("/usr/bin/actorha"), UnixFileMode.UserRead | UnixFileMode.UserExecute);
    }

    private Task<int> RunAsync(string? token = null, string? socket = null)
    {
        string? Variable(string name) => name switch
        {
            WitnessContainer.TokenVariable => token,
            "ACTORHA_SOCKET" => socket ?? _machine.Host.At("/run/no-agent"),
            _ => null,
        };
        var terminal = new Terminal { Out = _printed, Error = _printed, In = TextReader.Null, Host = _machine.Host, Variable = Variable };
        return Task.Run(() => new CommandLine(terminal).RunAsync(["witness", "run"], _stop.Token));
    }

    private async Task AwaitLogAsync(string text)
    {
        while (!Services.ReadLog().Contains(text, StringComparison.Ordinal)) await Task.Delay(20, _stop.Token);
    }
}

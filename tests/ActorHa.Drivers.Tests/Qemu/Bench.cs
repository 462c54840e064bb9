using System.Diagnostics;
using System.Text.Json;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Drivers.Hypervisors.Qemu;
using ActorHa.Ports;

namespace ActorHa.Drivers.Tests.Qemu;

/// <summary>
/// A place for one test: a runtime directory, a VM's name that no other test has, and an end of all it started. Each driver
/// hears of all VMs on this host, those of other tests and sites as well; the tests of one collection come one after the other.
/// </summary>
internal sealed class Bench : IAsyncDisposable
{
    private static readonly TimeSpan Generous = TimeSpan.FromSeconds(30);
    private readonly List<HostHypervisor> _drivers = [];

    public string Dir { get; } = Directory.CreateTempSubdirectory("ah-qemu-").FullName;
    public VmName Vm { get; } = new($"t{Guid.NewGuid().ToString("n")[..10]}");

    /// <summary>A machine that is never let go: no guest needed, ready at once.</summary>
    public static string[] Paused { get; } = ["-machine", "q35,accel=tcg", "-m", "64", "-nodefaults", "-display", "none", "-S"];

    /// <summary>
    /// The kernel's own calls, waited for as long as tests may take: a process of another test that gets no processor while its memory is
    /// locked holds back a search for seconds.
    /// </summary>
    public static BlockingSystemCalls Kernel { get; } = new() { SearchTimeout = Generous };

    public HostHypervisor Driver(string binary = "qemu-system-x86_64", double patience = 30) => Driver(Kernel, binary, patience);

    public HostHypervisor Driver(
        BlockingSystemCalls kernel,
        string binary = "qemu-system-x86_64",
        double patience = 30,
        double killPatience = 20,
        bool scopes = false)
    {
        var options = new HypervisorOptions
        {
            Qemu = new QemuOptions
            {
                Host = new MemberName("hostA"),
                RuntimeDirectory = Path.Combine(Dir, "run"),
                Binary = binary,
                UseScopes = scopes,
                StartTimeout = TimeSpan.FromSeconds(patience),
            },
            KillTimeout = TimeSpan.FromSeconds(killPatience),
        };
        var driver = new HostHypervisor(options, BackendRegistry.Make(options), kernel);
        _drivers.Add(driver);
        return driver;
    }

    public StartOrder Order(long epoch = 7, params string[] more) => new(Vm, new Epoch(epoch), Definition([.. Paused, .. more]));

    public static string Definition(params string[] arguments) => JsonSerializer.Serialize(arguments);

    public string Image()
    {
        var path = Path.Combine(Dir, "disk.raw");
        using var file = File.Create(path);
        file.SetLength(1 << 20);
        return path;
    }

    /// <summary>A program that is executed and never speaks QMP.</summary>
    public string Mute(string script = "#!/bin/sh\nwhile :; do sleep 1; done\n")
    {
        var path = Path.Combine(Dir, "qemu-system-mute");
        File.WriteAllText(path, script);
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        return path;
    }

    /// <summary>The next that is told of this test's VM.</summary>
    public async Task<VmNotice> NoticeAsync(HostHypervisor driver)
    {
        using var patience = new CancellationTokenSource(Generous);
        while (true)
            if (await driver.Notices.ReadAsync(patience.Token) is var notice && notice.Vm == Vm) return notice;
    }

    /// <summary>What has been told of it and nobody has read yet; null = nothing.</summary>
    public VmNotice? Unread(HostHypervisor driver)
    {
        while (driver.Notices.TryRead(out var notice))
            if (notice.Vm == Vm) return notice;
        return null;
    }

    public static async Task UntilAsync(Func<bool> condition)
    {
        for (var since = Stopwatch.GetTimestamp(); !condition(); await Task.Delay(10))
            Assert.True(Stopwatch.GetElapsedTime(since) < Generous, "waited too long");
    }

    public static bool Runs(int pid) => new ProcessTable(ProcessTable.ReadFile, "/nowhere", []).Look(pid) is not null;

    public static void Kill(int pid) => Assert.Equal(0, LinuxNative.Kill(pid, 9));

    public async ValueTask DisposeAsync()
    {
        await _drivers[^1].StopAsync(Vm, TimeSpan.Zero, CancellationToken.None);
        foreach (var driver in _drivers) await driver.DisposeAsync();
        Directory.Delete(Dir, recursive: true);
    }
}

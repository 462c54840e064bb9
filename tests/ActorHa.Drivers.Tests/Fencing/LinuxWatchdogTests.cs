using System.IO.Pipes;
using System.Text;
using ActorHa.Drivers.Fencing.Watchdog;
using ActorHa.Ports;
using Microsoft.Win32.SafeHandles;

namespace ActorHa.Drivers.Tests.Fencing;

/// <summary>
/// The driver without a watchdog: a file in the device's place, the kernel's facts as files, the device calls played. What
/// only a real device can show (that it resets the host) is shown by ops/test-watchdog.
/// </summary>
public sealed class LinuxWatchdogTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorha-watchdog-");
    private readonly PlayedCalls _calls = new();
    private readonly PlayedSystemd _systemd = new();
    private DescriptorStore? _store;

    public void Dispose() => _folder.Delete(true);

    private string Device => Path.Combine(_folder.FullName, "watchdog0");

    private string Facts => Path.Combine(_folder.FullName, "sysfs", "watchdog0");

    private LinuxWatchdog Make(string nowayout = "1\n", string identity = "iTCO_wdt\n", string state = "inactive\n")
    {
        File.WriteAllText(Device, "");
        Directory.CreateDirectory(Facts);
        File.WriteAllText(Path.Combine(Facts, "identity"), identity);
        File.WriteAllText(Path.Combine(Facts, "nowayout"), nowayout);
        File.WriteAllText(Path.Combine(Facts, "state"), state);
        return new LinuxWatchdog(Device, Path.Combine(_folder.FullName, "sysfs"), _calls, Path.Combine(_folder.FullName, "stop_on_reboot"))
        {
            Store = _store,
        };
    }

    [Theory]
    [InlineData("Id=", "Id=", true)]
    [InlineData("NFileDescriptorStore=1", "NFileDescriptorStore=0", false)]
    [InlineData("Preserve=yes", "Preserve=restart", false)]
    [InlineData("MainPID=", "MainPID=1", false)]
    [InlineData("watchdog.service\nActiveState=active", "watchdog.service\nActiveState=inactive", false)]
    public void The_device_stays_open_only_if_systemd_confirms_that_it_keeps_it(string usual, string found, bool staysOpen)
    {
        _systemd.Shown = _systemd.Shown!.Replace(usual, found, StringComparison.Ordinal);
        _store = new(_systemd);
        using var dog = Make();
        Assert.Equal(staysOpen, dog.Open().StaysOpen);
    }

    [Theory]
    [InlineData("active\n", "600\n", true)]
    [InlineData("active\n", "10\n", false)]
    [InlineData("inactive\n", "600\n", false)]
    public void An_idle_timer_is_recognised_without_opening_it(string state, string timeout, bool isIdle)
    {
        using var dog = Make(state: state);
        File.WriteAllText(Path.Combine(Facts, "timeout"), timeout);
        Assert.Equal(isIdle, dog.Look().IsIdle);
    }

    [Fact]
    public void A_stored_device_is_used_again_even_if_systemd_has_not_answered()
    {
        (_systemd.Shown, _store) = (null, new(_systemd));
        using var dog = Make();
        Assert.False(dog.Open().StaysOpen);
        dog.Dispose();
        File.Move(Device, $"{Device}.open");
        dog.Open();
        dog.Feed();
        Assert.Equal("k", File.ReadAllText($"{Device}.open"));
    }

    [Theory]
    [InlineData("", true, "k")]
    [InlineData("1", false, "")]
    public void An_inherited_descriptor_serves_its_own_device_and_is_not_fed_by_the_takeover(string suffix, bool staysOpen, string fed)
    {
        using var inherited = File.OpenHandle($"{Device}.open", FileMode.Create, FileAccess.Write, FileShare.ReadWrite);
        _store = new(_systemd, Device + suffix, inherited);
        using var dog = Make();
        Assert.Equal(staysOpen, dog.Open().StaysOpen);
        dog.Feed();
        Assert.Equal(fed, File.ReadAllText($"{Device}.open"));
        Assert.Empty(_systemd.Messages);
    }

    [Theory]
    [InlineData("0\n", true, true)]
    [InlineData("0\n", false, false)]
    [InlineData("1\n", true, false)]
    public void A_device_leaves_the_store_only_when_its_timer_is_stopped(string nowayout, bool isReachable, bool isReleased)
    {
        _store = new(_systemd);
        using var dog = Make(nowayout);
        dog.Open();
        using var stored = _store.Find(Device)!;
        _systemd.IsReachable = isReachable;
        Assert.Equal(isReleased, dog.Release());
        Assert.Equal(isReleased, stored.IsClosed);
        Assert.Equal(isReleased, _systemd.Messages.Contains($"FDSTOREREMOVE=1\nFDNAME={Device}"));
        Assert.Equal(isReleased ? "V" : "", File.ReadAllText(Device));
    }

    [Fact]
    public void A_timer_that_stops_only_when_it_is_closed_is_not_stored()
    {
        (_calls.Options, _store) = (0, new(_systemd));
        using var dog = Make(nowayout: "0\n");
        Assert.False(dog.Open().StaysOpen);
        Assert.Empty(_systemd.Messages);
    }

    [Fact]
    public void No_child_gets_an_inherited_descriptor()
    {
        if (!OperatingSystem.IsLinux()) return;
        using var pipe = new AnonymousPipeServerStream(PipeDirection.In, HandleInheritability.Inheritable);
        using var end = pipe.ClientSafePipeHandle;
        var number = (int)end.DangerousGetHandle();
        Assert.True(ChildHasIt());
        SystemdCalls.Adopt(number)!.SetHandleAsInvalid();
        Assert.False(ChildHasIt());

        bool ChildHasIt() => ActorHa.Hooks.LocalMachine.This.Run("test", ["-p", $"/proc/self/fd/{number}"]) is null;
    }

    [Fact]
    public void A_watchdogs_properties_are_read_from_sysfs_without_opening_it()
    {
        using var dog = Make();
        Assert.Equal(new WatchdogFacts("iTCO_wdt", true, null, Running: false), dog.Look());
        using var running = Make(state: "active\n");
        Assert.True(running.Look().Running);
        Assert.Empty(File.ReadAllBytes(Device));
    }

    [Fact]
    public void A_pretimeout_counts_as_cleared_only_when_the_kernel_says_so()
    {
        using var dog = Make();
        var file = Path.Combine(Facts, "pretimeout");
        File.WriteAllText(file, "9\n");
        Assert.Equal((TimeSpan.FromSeconds(9), false), (dog.Open().Pretimeout, dog.ClearPretimeout()));
        _calls.OnClearPretimeout = () => File.WriteAllText(file, "0\n");
        Assert.True(dog.ClearPretimeout());
    }

    [Fact]
    public void A_timer_that_only_raises_an_alarm_is_known_by_its_name_or_its_flags()
    {
        using var amt = Make(identity: "iamt_wdt\n");
        Assert.True(amt.Look().IsAlarmOnly);
        using var other = Make();
        _calls.Options = 0x8480;
        Assert.Equal((false, true), (other.Look().IsAlarmOnly, other.Open().IsAlarmOnly));
    }

    /// <summary>Whatever nowayout says. By default its driver decides, and most switch it off.</summary>
    [Theory]
    [InlineData("0\n", false)]
    [InlineData("1\n", true)]
    [InlineData("-1\n", true)]
    [InlineData(null, false)]
    public void Whether_the_kernel_stops_the_watchdog_at_a_reboot_is_read(string? parameter, bool stops)
    {
        using var dog = Make();
        if (parameter is not null) File.WriteAllText(Path.Combine(_folder.FullName, "stop_on_reboot"), parameter);
        Assert.Equal(stops, dog.Look().StopsAtReboot);
        Assert.Equal(stops, dog.Open().StopsAtReboot);
    }

    [Fact]
    public void Only_releasing_the_watchdog_writes_the_magic_character()
    {
        using var dog = Make(nowayout: "0\n");
        Assert.Equal(new WatchdogFacts("iTCO_wdt", false, true, Running: true), dog.Open());
        dog.Feed();
        dog.Feed();
        Assert.Equal("kk", File.ReadAllText(Device));
        Assert.True(dog.Release());
        Assert.Equal("kkV", File.ReadAllText(Device));
        Assert.True(dog.Release());
        Assert.Contains("is not open", Assert.Throws<WatchdogException>(dog.Feed).Message, StringComparison.Ordinal);
    }

    /// <summary>A pipe cannot seek, just like the kernel's device.</summary>
    [Fact]
    public void A_device_that_cannot_seek_is_fed()
    {
        if (!OperatingSystem.IsLinux()) return;
        using var dog = Make();
        using var pipe = new AnonymousPipeServerStream(PipeDirection.In);
        File.Delete(Device);
        File.CreateSymbolicLink(Device, $"/proc/self/fd/{pipe.GetClientHandleAsString()}");
        dog.Open();
        dog.Feed();
        Assert.Equal('k', pipe.ReadByte());
    }

    [Theory]
    [InlineData("1\n", 0x0100u)]
    [InlineData("0\n", 0u)]
    public void A_watchdog_that_cannot_be_stopped_stays_open(string nowayout, uint options)
    {
        _calls.Options = options;
        using var dog = Make(nowayout);
        dog.Open();
        Assert.False(dog.Release());
        dog.Feed();
        Assert.Equal("k", File.ReadAllText(Device));
    }

    [Fact]
    public void The_time_out_is_set_in_seconds_and_read_back_from_the_device()
    {
        using var dog = Make();
        dog.Open();
        Assert.Equal(TimeSpan.FromSeconds(60), dog.ReadTimeout());
        dog.SetTimeout(TimeSpan.FromSeconds(10));
        Assert.Equal((10, TimeSpan.FromSeconds(10)), (_calls.Timeout, dog.ReadTimeout()));
    }

    [Fact]
    public void A_missing_device_and_missing_sysfs_files_are_reported()
    {
        using var none = new LinuxWatchdog(Device, _folder.FullName, _calls, "");
        Assert.Contains("is its driver loaded?", Assert.Throws<WatchdogException>(none.Look).Message, StringComparison.Ordinal);
        using var dog = Make(nowayout: "perhaps");
        Assert.Contains("is not a number", Assert.Throws<WatchdogException>(dog.Look).Message, StringComparison.Ordinal);
        File.Delete(Path.Combine(Facts, "nowayout"));
        Assert.Contains("cannot be read", Assert.Throws<WatchdogException>(dog.Look).Message, StringComparison.Ordinal);
        File.Delete(Device);
        Assert.Contains("cannot be opened", Assert.Throws<WatchdogException>(dog.Open).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_ioctl_rejects_a_file_that_is_no_watchdog()
    {
        if (!OperatingSystem.IsLinux()) return;
        Make().Dispose();
        using var dog = new LinuxWatchdog(Device, Path.Combine(_folder.FullName, "sysfs"), new WatchdogCalls(), "");
        Assert.Contains("it is not a watchdog", Assert.Throws<WatchdogException>(dog.Open).Message, StringComparison.Ordinal);
        Assert.Contains(
            "does not report its timeout", Assert.Throws<WatchdogException>(() => dog.ReadTimeout()).Message, StringComparison.Ordinal);
        Assert.Contains(
            "refuses a timeout of 10 s",
            Assert.Throws<WatchdogException>(() => dog.SetTimeout(TimeSpan.FromSeconds(10))).Message,
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(WatchdogCalls.GetSupportCall, 2, WatchdogCalls.InfoSize, 0)]
    [InlineData(WatchdogCalls.SetTimeoutCall, 3, 4, 6)]
    [InlineData(WatchdogCalls.GetTimeoutCall, 2, 4, 7)]
    public void The_calls_are_numbered_by_direction_size_letter_and_number(uint call, int direction, int size, int number) =>
        Assert.Equal((uint)((direction << 30) | (size << 16) | ('W' << 8) | number), call);

    [Fact]
    public void The_kernels_structure_is_read()
    {
        var info = new byte[WatchdogCalls.InfoSize];
        BitConverter.TryWriteBytes(info, 0x8180u);
        BitConverter.TryWriteBytes(info.AsSpan(4), 7u);
        Encoding.ASCII.GetBytes("i6300ESB timer").CopyTo(info, 8);
        Assert.Equal((0x8180u, "i6300ESB timer"), WatchdogCalls.Parse(info));
        Encoding.ASCII.GetBytes(new string('x', 32)).CopyTo(info, 8);
        Assert.Equal(new string('x', 32), WatchdogCalls.Parse(info).Identity);
    }

    /// <summary>Answers as systemd 257 does in ops/stock-lab.</summary>
    private sealed class PlayedSystemd : ISystemdCalls
    {
        public List<string> Messages { get; } = [];

        public bool IsReachable { get; set; } = true;

        public string? Shown { get; set; } =
            $"MainPID={Environment.ProcessId}\nNFileDescriptorStore=1\nFileDescriptorStorePreserve=yes\n"
            + "Id=actorha-agent.service\nActiveState=active\n\n"
            + "MainPID=0\nNFileDescriptorStore=0\nFileDescriptorStorePreserve=restart\nId=actorha-watchdog.service\nActiveState=active\n";

        public bool Notify(string message, SafeFileHandle? descriptor)
        {
            if (IsReachable) Messages.Add(message);
            return IsReachable;
        }

        public Task<string?> ShowAsync(string[] arguments) => Task.FromResult(Shown);
    }

    private sealed class PlayedCalls : IWatchdogCalls
    {
        public uint Options { get; set; } = WatchdogCalls.MagicClose;

        public int Timeout { get; private set; } = 60;

        public (uint Options, string Identity) GetSupport(SafeFileHandle device) => (Options, "iTCO_wdt");

        public int GetTimeout(SafeFileHandle device) => Timeout;

        public int SetTimeout(SafeFileHandle device, int seconds) => Timeout = seconds;

        public Action OnClearPretimeout { get; set; } = () => { };

        public void ClearPretimeout(SafeFileHandle device) => OnClearPretimeout();
    }
}

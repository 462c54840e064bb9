using ActorHa.Agent.Os;
using ActorHa.Agent.Tests.History;
using ActorHa.Core;
using ActorHa.TestKit;
using ActorHa.Testing;

namespace ActorHa.Agent.Tests.Os;

public class HostFactsTests
{
    [Fact]
    public void A_boot_id_is_read_and_written_in_one_form()
    {
        using var folder = new TempFolder();
        var file = folder.File("boot_id", "0A1B2C3D-1111-2222-3333-444455556666\n");
        Assert.Equal(new BootId("0a1b2c3d-1111-2222-3333-444455556666"), BootIdFile.Read(file));
    }

    [Theory, InlineData(""), InlineData("not a guid"), InlineData("00000000-0000-0000-0000-000000000000")]
    public void An_invalid_boot_id_is_refused_with_the_files_name(string content)
    {
        using var folder = new TempFolder();
        var file = folder.File("boot_id", content);
        Assert.Contains(file, Assert.Throws<InvalidDataException>(() => BootIdFile.Read(file)).Message);
        Assert.Contains("cannot be read", Assert.Throws<InvalidDataException>(() => BootIdFile.Read(file + "x")).Message);
    }

    [NeedsFact]
    public void This_boot_has_an_id() => Assert.Equal(36, BootIdFile.Read().Value.Length);

    [Fact]
    public void Macs_are_lower_case_with_colons_sorted_and_without_loopback()
    {
        var macs = NetworkAddresses.Macs([]);
        Assert.All(macs, mac => Assert.Matches("^([0-9a-f]{2}:){5}[0-9a-f]{2}$", mac));
        Assert.DoesNotContain("00:00:00:00:00:00", macs);
        Assert.Equal(macs.Distinct().Order(StringComparer.Ordinal), macs);
        Assert.Equal("00:1e:67:0a:bc:0d", NetworkAddresses.Write([0, 0x1e, 0x67, 0x0a, 0xbc, 0x0d]));
    }

    /// <summary>Folders as Linux 6.1 links them. A named interface must exist: the loopback plays the bridge.</summary>
    [NeedsFact]
    public void A_named_bridge_stands_for_the_bonded_cards_below_it_and_for_no_others()
    {
        using var folder = new TempFolder();
        folder.File("lo/lower_bond0.5/lower_bond0/lower_eno1/bonding_slave/perm_hwaddr", "00:1e:67:0a:0b:01\n");
        folder.File("lo/lower_bond0.5/lower_bond0/lower_eno2/bonding_slave/perm_hwaddr", "00:1e:67:0a:0b:02\n");
        folder.File("eno3/bonding_slave/perm_hwaddr", "00:1e:67:0a:0b:03\n");
        Assert.Equal(["00:1e:67:0a:0b:01", "00:1e:67:0a:0b:02"], NetworkAddresses.Macs(["lo"], folder.Path));
    }

    [Fact]
    public void A_misspelt_interface_is_refused() =>
        Assert.Equal(
            "no such network interface: eth99", Assert.Throws<InvalidDataException>(() => NetworkAddresses.Macs(["eth99"])).Message);

    [Fact]
    public void Only_one_agent_holds_the_hosts_lock_and_the_next_gets_it_after_its_end()
    {
        using var folder = new TempFolder();
        var state = Path.Combine(folder.Path, "state");
        using (SingleAgentLock.Take(state))
        {
            var refused = Assert.Throws<SingleAgentLockException>(() => SingleAgentLock.Take(state));
            Assert.DoesNotContain('\n', refused.Message);
            if (OperatingSystem.IsLinux())
                Assert.Equal(
                    $"another agent (process {Environment.ProcessId}) runs on this host already: "
                        + $"it holds {Path.Combine(state, "agent.lock")}",
                    refused.Message);
        }
        using var next = SingleAgentLock.Take(state);
        Assert.NotNull(next);
    }

    /// <summary>Whoever may open the file may lock it, and so keep the agent from starting.</summary>
    [Fact]
    public void A_lock_that_others_could_open_becomes_the_agents_own()
    {
        if (OperatingSystem.IsWindows()) return;
        using var folder = new TempFolder();
        var file = folder.File("agent.lock", "");
        File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead);
        using var held = SingleAgentLock.Take(folder.Path);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
    }

    [Fact]
    public void The_lock_is_held_even_if_the_pid_file_cannot_be_written()
    {
        using var folder = new TempFolder();
        Directory.CreateDirectory(Path.Combine(folder.Path, "agent.pid"));
        using (SingleAgentLock.Take(folder.Path))
            Assert.StartsWith("another agent runs", Assert.Throws<SingleAgentLockException>(() => SingleAgentLock.Take(folder.Path)).Message);
    }

    /// <summary>Its VMs would run unwatched, and after a while the host be switched off with them.</summary>
    [NeedsTheory("mount umount", root: true)]
    [Trait("Needs", "root")]
    [InlineData(false)]
    [InlineData(true)]
    public void The_lock_can_be_taken_on_a_disk_that_cannot_be_written(bool hasFile)
    {
        using var folder = new TempFolder();
        using var disk = new SmallDisk(folder.Path, "1m");
        if (hasFile) SingleAgentLock.Take(folder.Path).Dispose();
        Tool.Run("mount", "-o", "remount,ro", folder.Path);
        using (SingleAgentLock.Take(folder.Path))
            Assert.StartsWith("another agent", Assert.Throws<SingleAgentLockException>(() => SingleAgentLock.Take(folder.Path)).Message);
        SingleAgentLock.Take(folder.Path).Dispose();
    }

    [Fact]
    public void A_state_directory_that_cannot_be_created_is_reported_in_one_line()
    {
        using var folder = new TempFolder();
        var file = folder.File("file", "");
        Assert.StartsWith("the lock ", Assert.Throws<SingleAgentLockException>(() => SingleAgentLock.Take(Path.Combine(file, "state"))).Message);
    }

    [Fact]
    public void The_clock_counts_in_ticks_whatever_the_counters_frequency()
    {
        var time = new FakeTimeProvider();
        var clock = new MonotonicClock(time);
        var start = clock.Now;
        time.Advance(TimeSpan.FromMilliseconds(12.5));
        Assert.Equal(TimeSpan.FromMilliseconds(12.5), clock.Now - start);
        var earlier = MonotonicClock.System.Now;
        Assert.True(MonotonicClock.System.Now >= earlier);
    }
}

using ActorHa.Setup.Checks;
using ActorHa.Testing;

namespace ActorHa.Agent.Tests.Os;

public class SleepCheckTests
{
    private static readonly string[] Targets = ["sleep.target", "suspend.target", "hibernate.target", "hybrid-sleep.target"];

    /// <summary>Linux offers "disk" also without swap (hibernation_available in kernel/power/hibernate.c).</summary>
    [NeedsFact]
    public void A_stock_kernel_cannot_sleep_once_all_targets_are_masked()
    {
        using var root = Host("freeze mem disk");
        foreach (var target in Targets)
        {
            Assert.True(SleepCheck.Look(root.Path).CanSleep);
            Mask(root, target);
        }

        Assert.False(SleepCheck.Look(root.Path).CanSleep);
    }

    [NeedsFact]
    public void Each_missing_mask_is_named_with_the_cure()
    {
        using var root = Host("freeze mem");
        Mask(root, "sleep.target");
        Mask(root, "hibernate.target", "run/systemd/system");
        root.File("etc/systemd/system/hybrid-sleep.target", ""); // an empty file masks as well
        Assert.Equal(new SleepCheckResult(true, "not masked: suspend.target (systemctl mask suspend.target)"), SleepCheck.Look(root.Path));
    }

    [NeedsFact]
    public void A_link_elsewhere_and_a_file_with_content_are_no_masks()
    {
        using var root = Host("mem");
        Mask(root, "sleep.target");
        Mask(root, "hibernate.target");
        root.File("etc/systemd/system/suspend.target", "[Unit]");
        File.CreateSymbolicLink(
            Path.Combine(root.Path, "etc/systemd/system/hybrid-sleep.target"), "/lib/systemd/system/hybrid-sleep.target");
        Assert.StartsWith("not masked: suspend.target, hybrid-sleep.target", SleepCheck.Look(root.Path).Detail);
    }

    [Fact]
    public void A_kernel_without_sleep_states_cannot_sleep()
    {
        using var root = Host("");
        Assert.Equal(new SleepCheckResult(false, "the kernel knows no sleep state"), SleepCheck.Look(root.Path));
    }

    [Fact]
    public void Unreadable_sleep_settings_count_as_able_to_sleep()
    {
        using var root = new TempFolder();
        Assert.True(SleepCheck.Look(root.Path).CanSleep);
        Assert.NotEmpty(SleepCheck.Look().Detail);
    }

    private static TempFolder Host(string state)
    {
        var root = new TempFolder();
        Directory.CreateDirectory(Path.Combine(root.Path, "sys/kernel"));
        root.File("sys/power/state", state + "\n");
        return root;
    }

    private static void Mask(TempFolder root, string target, string folder = "etc/systemd/system")
    {
        Directory.CreateDirectory(Path.Combine(root.Path, folder));
        File.CreateSymbolicLink(Path.Combine(root.Path, folder, target), "/dev/null");
    }
}

using System.Diagnostics;

namespace ActorHa.Drivers.Tests.Libvirt;

/// <summary>The real <c>virsh</c> against a test's own libvirtd: what people and backup tools do to a running domain.</summary>
internal static class Virsh
{
    public const string Programs = OwnLibvirtd.Programs + " virsh qemu-img";

    /// <summary>Runs a command that must succeed; its output.</summary>
    public static async Task<string> VirshAsync(this OwnLibvirtd daemon, params string[] arguments)
    {
        var order = new ProcessStartInfo("virsh", ["-q", "-c", daemon.Options.Uri, .. arguments])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var virsh = Process.Start(order)!;
        var (output, errors) = (virsh.StandardOutput.ReadToEndAsync(), virsh.StandardError.ReadToEndAsync());
        await virsh.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(2));
        Assert.True(virsh.ExitCode == 0, $"virsh {string.Join(' ', arguments)}: {await errors}");
        return (await output).Trim();
    }
}

using System.Diagnostics;
using System.Text.Json;
using ActorHa.Lab;

namespace ActorHa.Site.Tests;

/// <summary>
/// Puts a FUSE file system of QEMU's storage daemon between one lab host and an image. It can give that host I/O errors, or queue its
/// requests as an NFS server does that has gone. Other hosts are not affected.
/// </summary>
internal sealed class FailingDisk : IAsyncDisposable
{
    private readonly Process _daemon;
    private readonly string _image;
    private readonly int _hostPid;

    private FailingDisk(int hostPid, string image)
    {
        (_hostPid, _image) = (hostPid, image);
        string[] words =
        [
            "-t", $"{hostPid}", "-m", "qemu-storage-daemon",
            "--blockdev", $"file,node-name=good,filename={image},locking=off,cache.direct=on",
            "--blockdev", "blkdebug,node-name=bad,image=good,inject-error.0.event=read_aio,inject-error.1.event=write_aio",
            "--blockdev", "raw,node-name=disk,file=good",
            "--export", $"fuse,id=export,node-name=disk,mountpoint={image},writable=on",
            "--chardev", "stdio,id=qmp", "--monitor", "qmp",
        ];
        _daemon = Process.Start(new ProcessStartInfo("nsenter", words) { RedirectStandardInput = true, RedirectStandardOutput = true })!;
    }

    /// <summary>Mounts it on the host. A VM that runs there already goes past it.</summary>
    public static async Task<FailingDisk> MountAsync(LabClient lab, string host, string image)
    {
        var disk = new FailingDisk((await lab.StatusAsync())[host].Process("init")!.Pid, image);
        await disk.ExecuteAsync("qmp_capabilities", new { });
        LibvirtFiles.AllowQemu($"/proc/{disk._hostPid}/root{image}");
        return disk;
    }

    /// <summary>Every read and write fails with EIO, or works again.</summary>
    public Task FailAsync(bool fails)
    {
        var node = new Dictionary<string, string> { ["driver"] = "raw", ["node-name"] = "disk", ["file"] = fails ? "bad" : "good" };
        return ExecuteAsync("blockdev-reopen", new { options = new[] { node } });
    }

    /// <summary>Requests are queued, or go on.</summary>
    public async Task StallAsync(bool stalls)
    {
        using var kill = Process.Start("bash", ["-c", $"kill -{(stalls ? "STOP" : "CONT")} {_daemon.Id}"]);
        await kill.WaitForExitAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _daemon.Kill();
        await _daemon.WaitForExitAsync();
        _daemon.Dispose();
        using var unmount = Process.Start("nsenter", ["-t", $"{_hostPid}", "-m", "-p", "umount", "--lazy", "--no-canonicalize", _image]);
        await unmount.WaitForExitAsync();
    }

    private async Task ExecuteAsync(string command, object arguments)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        await _daemon.StandardInput.WriteLineAsync(JsonSerializer.Serialize(new { execute = command, arguments }));
        while (await _daemon.StandardOutput.ReadLineAsync(timeout.Token) is { } line)
        {
            Assert.DoesNotContain("\"error\"", line);
            if (line.Contains("\"return\"", StringComparison.Ordinal)) return;
        }
        Assert.Fail("the storage daemon has ended");
    }
}

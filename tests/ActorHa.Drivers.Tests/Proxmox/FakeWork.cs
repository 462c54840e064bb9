using System.Diagnostics;

namespace ActorHa.Drivers.Tests.Proxmox;

/// <summary>A process that looks like work of Proxmox VE's, until it is disposed of.</summary>
internal sealed class FakeWork : IDisposable
{
    private readonly Process _process;

    private FakeWork(string script, string title, params string[] words)
    {
        _process = Process.Start(new ProcessStartInfo("bash", ["-c", script, title, .. words]) { RedirectStandardInput = true })!;
        bool HasTitle() => File.ReadAllText($"/proc/{_process.Id}/cmdline").StartsWith(title, StringComparison.Ordinal);
        Assert.True(SpinWait.SpinUntil(HasTitle, TimeSpan.FromSeconds(30)));
    }

    /// <summary>A task, which may hold a file open.</summary>
    public static FakeWork Task(string kind, string id, string open = "/dev/null") =>
        new("exec -a \"$0\" cat 3>\"$1\"", $"task UPID:hostb:0000ABCD:00123456:67654321:{kind}:{id}:root@pam:", open);

    /// <summary>A call of <c>qm</c>.</summary>
    public static FakeWork Qm(params string[] words) => new("exec -a \"$0\" bash -c read \"$@\"", "perl", ["/usr/sbin/qm", .. words]);

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }
}

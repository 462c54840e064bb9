using System.Diagnostics;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Drivers.Hypervisors.Proxmox;
using ActorHa.Testing;

namespace ActorHa.Drivers.Tests.Proxmox;

public sealed class PveTaskTests
{
    private const string Upid = "task UPID:n:0000ABCD:00123456:67654321";

    [Theory]
    [InlineData(true, $"{Upid}:qmrollback:101:root@pam:")]
    [InlineData(true, $"{Upid}:qmigrate:101:ann@pve!token:")]
    [InlineData(true, $"{Upid}:something-new:101:root@pam:")]
    [InlineData(true, "/usr/bin/perl", "/usr/sbin/qm", "cleanup", "101", "1", "0")]
    [InlineData(true, "/usr/bin/perl", "-T", "/usr/sbin/qm", "rollback", "101", "before")]
    [InlineData(false, $"{Upid}:qmrollback:1010:root@pam:")]
    [InlineData(false, $"{Upid}:vzdump:102:root@pam:")]
    [InlineData(false, $"{Upid}:vncproxy:101:root@pam:")]
    [InlineData(false, "/usr/bin/perl", "/usr/sbin/qm", "terminal", "101")]
    [InlineData(false, "/usr/bin/perl", "/usr/sbin/qm", "cleanup", "102", "1", "0")]
    public void Every_task_on_a_vm_counts_except_its_consoles(bool counts, params string[] words) =>
        Assert.Equal(counts, new ProxmoxTaskProcess(1, words).IsAbout("101", null));

    /// <summary>Whoever reads the arguments of a hung program hangs as well.</summary>
    [NeedsFact("sleep perl")]
    public void When_a_process_hangs_only_possible_Proxmox_programs_are_read()
    {
        using var hung = Process.Start("sleep", "600");
        using var work = Process.Start("perl", ["-e", "$0 = 'task UPID:n:1:2:3:qmstart:101:root@pam:'; print qq(\n); sleep 600"]);
        try
        {
            byte[]? Read(string path) =>
                path == $"/proc/{hung.Id}/cmdline" ? throw new InvalidOperationException("it was asked") : ProcessTable.ReadFile(path);
            SpinWait.SpinUntil(() => ProxmoxTaskProcess.Now().Exists(w => w.Pid == work.Id), TimeSpan.FromSeconds(30));
            Assert.Contains(ProxmoxTaskProcess.OfPerl(Read), w => w.Pid == work.Id && w.IsAbout("101", null));
        }
        finally
        {
            hung.Kill();
            work.Kill();
        }
    }
}

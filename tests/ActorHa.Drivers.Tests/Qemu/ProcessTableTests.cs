using System.Text;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Testing;

namespace ActorHa.Drivers.Tests.Qemu;

/// <summary>Which VM a process is while /proc shows no arguments for it.</summary>
[Collection("vms of this host")]
public class ProcessTableTests
{
    [NeedsTheory]
    [InlineData("(ah-mail) Z", 2, 0, "mail")]
    [InlineData("(ah-mail) D", 1, 0, "mail")] // its only thread is closing its files
    [InlineData("(ah-mail) Z", 1, 0, null)] // waits to be reaped
    [InlineData("(ah-mail) S", 1, 0x200000, null)] // a thread of the kernel
    [InlineData("(vi) ah-mail) D", 1, 0, null)]
    [InlineData("(ah-) D", 1, 0, null)]
    public void A_process_without_arguments_is_a_vm_for_as_long_as_a_thread_is_left(string name, int threads, int flags, string? vm)
    {
        var table = Table(name, threads, flags);
        Assert.Equal(vm, table.Look(Environment.ProcessId)?.Vm.Value);
    }

    [NeedsTheory]
    [InlineData("mailserver-l-one", "mailserver-l-one")]
    [InlineData("", "mailserver-l")]
    public void A_truncated_name_is_resolved_by_the_pid_file_or_matches_every_vm_with_that_prefix(string running, string vm)
    {
        var run = Directory.CreateTempSubdirectory("ah-run-").FullName;
        foreach (var one in new[] { "mailserver-l-one", "mailserver-l-two" })
        {
            Directory.CreateDirectory(Path.Combine(run, one));
            File.WriteAllText(Path.Combine(run, one, "pid"), one == running ? $"{Environment.ProcessId}\n" : "1\n");
        }

        var found = Table("(ah-mailserver-l) Z", 2, 0, run).Look(Environment.ProcessId)!;
        Assert.Equal(vm, found.Vm.Value);
        Assert.True(found.Is(new VmName("mailserver-l-one")));
        Assert.Equal(running.Length == 0, found.Is(new VmName("mailserver-l-two")));
        Assert.False(found.Is(new VmName("mailserver")));
        Directory.Delete(run, recursive: true);
    }

    [NeedsFact]
    public void A_process_that_is_being_executed_is_looked_at_again_until_it_shows_its_arguments()
    {
        var looks = 0;
        var table = new ProcessTable(
            path => !path.EndsWith("/cmdline", StringComparison.Ordinal) ? Stat("(qemu) R", 1, 0, memory: 4096)
                : path.Contains("/task/", StringComparison.Ordinal) || ++looks < 3 ? []
                : "qemu-system-x86_64\0-name\0guest=mail\0"u8.ToArray(),
            "/nowhere",
            []);
        Assert.Equal("mail", table.Look(Environment.ProcessId)?.Vm.Value);
    }

    /// <summary>
    /// Where the kernel hides addresses from us the end of the environment is 0 for all, too; it says so by a start of the code at 1.
    /// </summary>
    [NeedsFact]
    public void Hidden_addresses_are_not_mistaken_for_an_exec_in_progress()
    {
        var table = new ProcessTable(
            path => path.EndsWith("/stat", StringComparison.Ordinal) ? Stat("(blank) S", 1, 0, memory: 4096, code: 1) : [],
            "/nowhere",
            []);
        Assert.Null(table.Look(Environment.ProcessId));
    }

    private static byte[] Stat(string name, int threads, int flags, int memory = 0, int code = 0) =>
        Encoding.UTF8.GetBytes(
            $"7 {name} 1 7 7 0 -1 {flags} 0 0 0 0 0 0 0 0 20 0 {threads} 0 99 {memory} 0 0 {code}"
            + string.Concat(Enumerable.Repeat(" 0", 26)));

    private static ProcessTable Table(string name, int threads, int flags, string run = "/nowhere") => new(
        path => path.EndsWith("/stat", StringComparison.Ordinal) ? Stat(name, threads, flags)
            : path.StartsWith("/proc", StringComparison.Ordinal) ? []
            : ProcessTable.ReadFile(path),
        run,
        []);
}

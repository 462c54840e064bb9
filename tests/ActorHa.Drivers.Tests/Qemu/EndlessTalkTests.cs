using System.Text;
using ActorHa.Drivers.Hypervisors;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Drivers.Hypervisors.Qemu;

namespace ActorHa.Drivers.Tests.Qemu;

/// <summary>What a program writes without an end is not read to its end.</summary>
public sealed class EndlessTalkTests : IDisposable
{
    private readonly string _log = Path.GetTempFileName();

    public void Dispose() => File.Delete(_log);

    [Fact]
    public void The_reason_of_a_failed_start_is_short_whatever_qemu_wrote()
    {
        File.WriteAllText(_log, new string('x', 3_000_000) + "\nno such disk\n\u001b[31m" + new string('E', 1000));
        var before = GC.GetAllocatedBytesForCurrentThread();
        var reason = VmLog.LastLines(_log);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 100_000);
        Assert.InRange(reason.Length, 1, 620);
        Assert.Contains(" | no such disk |  [31mEEE", reason, StringComparison.Ordinal);
        File.WriteAllText(_log, "one\n\ntwo\r\nthree\nfour\n");
        Assert.Equal("two | three | four", VmLog.LastLines(_log));
        File.WriteAllText(_log, "");
        Assert.Equal("", VmLog.LastLines(_log));
    }

    [Fact]
    public async Task Lines_are_read_across_buffer_boundaries_up_to_their_limit()
    {
        var long1 = new string('é', 3000);
        using var reader = new LineReader(new MemoryStream(Encoding.UTF8.GetBytes($"one\r\n\n{long1}\nlast")), 8000);
        foreach (var line in new[] { "one", "", long1, "last", null }) Assert.Equal(line, await reader.ReadLineAsync());
        using var flood = new LineReader(new MemoryStream(new byte[20_000]), 8000);
        await Assert.ThrowsAsync<IOException>(async () => await flood.ReadLineAsync());
    }
}

using ActorHa.Ports;
using ActorHa.Testing;
using static System.Threading.CancellationToken;

namespace ActorHa.Drivers.Tests.Qemu;

/// <summary>A guest that stands still while its process lives is told of, whatever QEMU says of it.</summary>
[Collection("vms of this host")]
public sealed class StandstillTests
{
    [NeedsFact("python3")]
    public async Task The_cause_of_a_plain_stop_event_is_queried()
    {
        await using var bench = new Bench();
        var driver = bench.Driver(FakeQemu.Install(bench));
        var says = FakeQemu.Says("internal-error", """{"event":"STOP"}""", FakeQemu.Later, """{"event":"RESUME"}""");
        await driver.StartAsync(bench.Order(7, says), None);
        var told = await bench.NoticeAsync(driver);
        Assert.Equal((VmNoticeKind.Stopped, "QEMU has stopped the guest: internal error"), (told.Kind, told.Detail));
        FakeQemu.Go(bench);
        Assert.Equal(VmNoticeKind.Resumed, (await bench.NoticeAsync(driver)).Kind);
    }

    [NeedsFact("python3")]
    public async Task A_guest_that_reboots_after_its_panic_no_longer_counts_as_paused()
    {
        await using var bench = new Bench();
        var driver = bench.Driver(FakeQemu.Install(bench));
        var panic = """{"event":"GUEST_PANICKED","data":{"action":"run"}}""";
        var reset = """{"event":"RESET","data":{"guest":true,"reason":"guest-reset"}}""";
        await driver.StartAsync(bench.Order(7, FakeQemu.Says("running", panic, FakeQemu.Later, reset)), None);
        Assert.Equal(VmNoticeKind.GuestPanicked, (await bench.NoticeAsync(driver)).Kind);
        FakeQemu.Go(bench);
        Assert.Equal(VmNoticeKind.Resumed, (await bench.NoticeAsync(driver)).Kind);
    }

    [NeedsFact("python3")]
    public async Task A_status_from_before_the_guest_resumed_is_ignored()
    {
        await using var bench = new Bench();
        var driver = bench.Driver(FakeQemu.Install(bench));
        var error = """{"event":"BLOCK_IO_ERROR","data":{"node-name":"root"}}""";
        string[] says = [.. FakeQemu.AnswersLate, .. FakeQemu.Says("internal-error", """{"event":"STOP"}""", FakeQemu.Later, error)];
        await driver.StartAsync(bench.Order(7, says), None);
        await Task.Delay(200);
        FakeQemu.Go(bench);
        Assert.Equal("I/O error on root", (await bench.NoticeAsync(driver)).Detail);
    }

    [NeedsFact("python3")]
    public async Task Each_disk_with_errors_is_reported_once()
    {
        static string Error(string node) => $$$"""{"event":"BLOCK_IO_ERROR","data":{"node-name":"{{{node}}}","reason":"No space left"}}""";
        await using var bench = new Bench();
        var driver = bench.Driver(FakeQemu.Install(bench));
        await driver.StartAsync(bench.Order(7, FakeQemu.Says("running", Error("root"), Error("root"), Error("data"))), None);
        Assert.Equal("I/O error on root: No space left", (await bench.NoticeAsync(driver)).Detail);
        Assert.Equal("I/O error on data: No space left", (await bench.NoticeAsync(driver)).Detail);
    }

    [NeedsFact("python3")]
    public async Task Missing_prerequisites_are_found_without_a_start()
    {
        await using var bench = new Bench();
        var driver = bench.Driver(FakeQemu.Install(bench));
        var (there, missing) = (bench.Image(), Path.Combine(bench.Dir, "late.raw"));
        static VmDefinition Of(string file) => new("qemu", Bench.Definition("-drive", $"file={file},format=raw"));
        Assert.Equal("", await driver.LacksAsync(bench.Vm, Of(there), None));
        Assert.Equal(missing, await driver.LacksAsync(bench.Vm, Of(missing), None));
        File.Copy(there, missing);
        Assert.Equal("", await driver.LacksAsync(bench.Vm, Of(missing), None));
    }
}

using System.Diagnostics;
using System.Text.Json;
using ActorHa.Configuration;
using ActorHa.Drivers.Tests.Journal;
using ActorHa.Testing;

namespace ActorHa.Drivers.Tests.Qemu;

/// <summary>
/// What <c>config check</c> refuses to two VMs is what QEMU's own lock refuses to them on one host. Between two hosts a LUN has no such
/// lock, so QEMU is asked here how its arguments are to be read.
/// </summary>
public sealed class DiskLockTests : IDisposable
{
    private const string Two = "-drive file=DIR/a,format=raw,if=none,id=a -drive file=DIR/b,format=raw,if=none,id=b";
    private const string Layers = "-blockdev driver=file,filename=DIR/a,node-name=f -blockdev driver=raw,file=f,node-name=r";
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private readonly string _dir = Directory.CreateTempSubdirectory("actorha-locks-").FullName;

    public void Dispose() => Directory.Delete(_dir, recursive: true);

    [NeedsTheory("qemu-system-x86_64 qemu-img")]
    [InlineData(true, "-drive file=DIR/a,format=raw")]
    [InlineData(true, "--hda DIR/a")]
    [InlineData(true, "-m 16 DIR/a")]
    [InlineData(true, "-drive file=file:DIR/a,format=raw")]
    [InlineData(true, "-drive file=DIR/a,format=raw,if=virtio,readonly=off")]
    [InlineData(false, "-drive file=DIR/a,format=raw,if=virtio,readonly=yes")]
    [InlineData(false, "-drive file=DIR/a,format=raw,snapshot=on")]
    [InlineData(false, "-snapshot -hda DIR/a")]
    [InlineData(true, "-snapshot -drive file=DIR/a,format=raw,snapshot=off")]
    [InlineData(true, $"{Two} -device virtio-blk,drive=a -device virtio-blk,drive=b,share-rw=on")]
    [InlineData(false, $"{Two} -device virtio-blk,drive=a,share-rw=true -device virtio-blk,drive=b,share-rw=on")]
    [InlineData(false, "-drive file=DIR/a,format=raw,if=virtio -global virtio-blk-device.share-rw=on")]
    [InlineData(true, $"{Layers} -device virtio-blk,drive=r")]
    [InlineData(false, $"{Layers},read-only=on -device virtio-blk,drive=r")]
    [InlineData(false, $$"""{{Layers}} -device {"driver":"virtio-blk-pci","drive":"r","share-rw":true}""")]
    [InlineData(false, $"{Layers} -device ide-cd,drive=r")]
    [InlineData(true, """-blockdev {"driver":"raw","node-name":"r","file":{"driver":"file","filename":"DIR/a"}} -device ide-hd,drive=r""")]
    [InlineData(false, """-blockdev {"driver":"qcow2","node-name":"r","file":{"driver":"file","filename":"DIR/{vm}"},"""
        + """ "backing":{"driver":"raw","file":{"driver":"file","filename":"DIR/a"}}} -device ide-hd,drive=r""")]
    [InlineData(false, "-fw_cfg name=opt/example/a,file=DIR/a -object secret,id=s,file=DIR/a")]
    public async Task Two_vms_with_these_arguments_are_refused_as_QEMU_refuses_them(bool isRefused, string line)
    {
        foreach (var (image, format) in new[] { ("a", "raw"), ("b", "raw"), ("lists", "qcow2"), ("mail", "qcow2") })
            Programs.Run("qemu-img", "create", "-f", format, Path.Combine(_dir, image), "64K");
        string[] arguments = [.. line.Replace(", ", ",", StringComparison.Ordinal).Split(' ').Select(a => a.Replace("DIR", _dir))];
        var vm = $"{{ memory = 128M, definition = {JsonSerializer.Serialize(arguments)} }}";
        var read = ClusterConfigReader.Parse($$"""
            cluster { name = c, witnesses = [ w ], hosts { a { memory = 1G, fencing = [] }, b { memory = 1G, fencing = [] } }
              vms { lists {{vm}}, mail {{vm}} } }
            """);
        Assert.Empty(read.Errors);

        using var first = Start("lists", arguments);
        try
        {
            Assert.Null(await WhyNotAsync(first));
            using var second = Start("mail", arguments);
            var why = await WhyNotAsync(second);
            second.Kill();
            if (why is not null) Assert.Contains("lock", why, StringComparison.Ordinal);
            Assert.Equal((isRefused, isRefused), (why is not null, read.Doubts.Faults.Count > 0));
        }
        finally
        {
            first.Kill();
        }
    }

    /// <summary>Without a name it is no VM for the tests that search the process table meanwhile.</summary>
    private static Process Start(string vm, string[] arguments)
    {
        string[] all = ["-S", "-nodefaults", "-display", "none", "-qmp", "stdio", .. arguments.Select(a => a.Replace("{vm}", vm))];
        return Process.Start(new ProcessStartInfo("qemu-system-x86_64", all)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
    }

    /// <summary>It greets while its disks are still being opened, and answers a command only when they are.</summary>
    private static async Task<string?> WhyNotAsync(Process qemu)
    {
        try
        {
            await qemu.StandardInput.WriteLineAsync("""{"execute":"qmp_capabilities"}""");
        }
        catch (IOException)
        {
            // It has ended already, and said why.
        }
        while (await qemu.StandardOutput.ReadLineAsync().WaitAsync(Patience) is { } line)
            if (line.Contains("\"return\"", StringComparison.Ordinal)) return null;
        return await qemu.StandardError.ReadToEndAsync();
    }
}

using System.Net.Sockets;
using System.Text.Json;
using ActorHa.Lab.Demo;
using ActorHa.Lab.Guests;

namespace ActorHa.Lab.Benches;

/// <summary>QEMU's own migration: <c>migrate tcp:…</c> to a process that resumes the guest by itself, without encryption.</summary>
internal sealed class QemuOwnMigration(LabClient lab, LabPaths paths) : IOwnMigration
{
    private const int Port = 4444;

    /// <inheritdoc/>
    public Task StartAsync(string host)
    {
        File.WriteAllBytes(Shared($"{IOwnMigration.Vm}.img"), new byte[1 << 20]);
        return LaunchAsync(host);
    }

    /// <inheritdoc/>
    public async Task MigrateAsync(string from, string to)
    {
        await LaunchAsync(to, "-incoming", $"tcp:0:{Port}");
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(Monitor(from)));
        await using var stream = new NetworkStream(socket);
        using var reader = new StreamReader(stream);
        async Task<string> AskAsync(string command, object? arguments = null)
        {
            await stream.WriteAsync(JsonSerializer.SerializeToUtf8Bytes(new { execute = command, arguments = arguments ?? new { } }));
            while (await reader.ReadLineAsync() is { } line)
            {
                if (line.StartsWith("{\"return\"", StringComparison.Ordinal)) return line;
                if (line.StartsWith("{\"error\"", StringComparison.Ordinal)) throw new LabException($"QEMU refuses {command}: {line}");
            }
            return "";
        }

        await AskAsync("qmp_capabilities");
        await AskAsync("migrate", new { uri = $"tcp:{to}:{Port}" });
        await RunningSite.AwaitConditionAsync(
            "QEMU's own migration",
            async () => (await AskAsync("query-migrate")).Contains("\"completed\"", StringComparison.Ordinal),
            TimeSpan.FromSeconds(90));
        await AskAsync("quit");
    }

    private string Shared(string file) => Path.Combine(paths.Shared, file);

    private string Monitor(string host) => Shared($"{host}.qmp");

    private Task<LabReply> LaunchAsync(string host, params string[] more)
    {
        var definition = GuestDefinition.Arguments(
            Shared("kernel"), Shared("initrd.gz"), Shared($"{IOwnMigration.Vm}.img"), SerialRecorder.SocketOf(paths.Dir, IOwnMigration.Vm));
        var arguments = JsonSerializer.Deserialize<string[]>(definition)!
            .Select(word => word.Replace("{vm}", IOwnMigration.Vm).Replace("{host}", host).Replace("{epoch}", "1"));
        var monitor = $"unix:{Monitor(host)},server=on,wait=off";
        return lab.AskAsync("inside", [host, "qemu-system-x86_64", .. arguments, "-qmp", monitor, "-daemonize", .. more]);
    }
}

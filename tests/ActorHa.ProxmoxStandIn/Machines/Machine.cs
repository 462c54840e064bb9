using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;

namespace ActorHa.ProxmoxStandIn.Machines;

/// <summary>A VM's process, known by its pid file, and the line to talk to it.</summary>
internal sealed class Machine(StandInNode node, string id)
{
    internal string PidFile => Path.Combine(node.Run, $"{id}.pid");

    internal string Line => Path.Combine(node.Run, $"{id}.qmp");

    internal string RebootRequest => Path.Combine(node.Run, $"{id}.reboot");

    /// <summary>The process; null where none runs. A pid file alone says nothing: it stays behind when the process is killed.</summary>
    internal int? Pid
    {
        get
        {
            try
            {
                var pid = int.Parse(File.ReadAllText(PidFile), CultureInfo.InvariantCulture);
                var words = File.ReadAllText($"/proc/{pid}/cmdline").Split('\0');
                return Array.IndexOf(words, "-id") is > 0 and var at && words[at + 1] == id ? pid : null;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException)
            {
                return null;
            }
        }
    }

    /// <summary>What <c>qm status</c> prints: the machine's own word while it runs.</summary>
    internal string State => Pid is null ? "stopped" : Ask("query-status")?.GetProperty("status").GetString() ?? "running";

    /// <summary>Asks on its line; null where nobody answers, or QEMU refuses.</summary>
    internal JsonElement? Ask(string command, string arguments = "{}")
    {
        try
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            socket.Connect(new UnixDomainSocketEndPoint(Line));
            using var reader = new StreamReader(new NetworkStream(socket));
            reader.ReadLine();
            foreach (var one in (string[])["qmp_capabilities", command])
            {
                var given = one == command ? arguments : "{}";
                socket.Send(Encoding.UTF8.GetBytes($"{{\"execute\":\"{one}\",\"arguments\":{given}}}\n"));
                while (reader.ReadLine() is { } line)
                {
                    using var json = JsonDocument.Parse(line);
                    if (json.RootElement.TryGetProperty("error", out _)) return null;
                    if (!json.RootElement.TryGetProperty("return", out var value)) continue;
                    if (one == command) return value.Clone();
                    break;
                }
            }
            return null;
        }
        catch (Exception e) when (e is SocketException or IOException)
        {
            return null;
        }
    }

    /// <summary>A migration opens each disk again, and the file of the empty one that stands for <c>-id</c> is gone.</summary>
    internal void DropEmptyDisk() => Ask("human-monitor-command", """{"command-line":"drive_del ide0-hd0"}""");

    /// <summary>Begins to copy the guest.</summary>
    internal void Migrate(string uri, long bytesPerSecond = 16L << 30)
    {
        DropEmptyDisk();
        Ask("migrate-set-parameters", $$"""{"max-bandwidth":{{bytesPerSecond}}}""");
        Ask("migrate", $$"""{"uri":"{{uri}}"}""");
    }

    /// <summary>Saves the guest's memory. It stays paused.</summary>
    internal void Save(string file)
    {
        File.Delete(file);
        Migrate($"exec:cat > {file}.new && mv {file}.new {file}");
        string? Status() => Ask("query-migrate")?.GetProperty("status").GetString();
        while (Status() is "setup" or "active" or "device" || State == "finish-migrate") Thread.Sleep(20);
        if (Status() != "completed" || !SpinWait.SpinUntil(() => File.Exists(file), TimeSpan.FromSeconds(30)))
            throw new PveException("query-savevm failed");
    }

    /// <summary>Loads saved memory into a process that waits for it, and lets the guest continue.</summary>
    internal void Restore(string file)
    {
        DropEmptyDisk();
        Ask("migrate-incoming", $$"""{"uri":"exec:cat {{file}}"}""");
        while (State == "inmigrate") Thread.Sleep(20);
        if (Ask("cont") is null) throw new PveException("start failed: QEMU exited with code 1");
    }

    /// <summary>Waits for its end, and looks once a second.</summary>
    internal bool HasEndedWithin(TimeSpan time)
    {
        var began = Stopwatch.GetTimestamp();
        while (Pid is not null)
        {
            if (Stopwatch.GetElapsedTime(began) >= time) return false;
            Thread.Sleep(1000);
        }
        return true;
    }

    /// <summary>What is left of a VM that has ended.</summary>
    internal void CleanUp()
    {
        File.Delete(PidFile);
        File.Delete(Line);
    }
}

using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Qemu;

/// <summary>Pings a QEMU guest agent through its socket. That serves one client at a time, so each ping connects and disconnects.</summary>
internal static class GuestAgent
{
    /// <summary>The guest is not trusted: it gets no more of our memory and time than an answer needs.</summary>
    private const int MaxLine = 64 << 10, MaxLines = 32;

    /// <summary>
    /// Uses <c>guest-sync</c>, which repeats a number, so that the late answer to an earlier question is not taken for this one.
    /// </summary>
    /// <param name="path">The socket; null = the VM has none.</param>
    /// <param name="timeout">For the whole exchange.</param>
    /// <param name="cancel">Cancels the ping.</param>
    internal static async Task<ProbeAnswer> PingAsync(string? path, TimeSpan timeout, CancellationToken cancel)
    {
        if (path is null) return new(ProbeOutcome.Unknown, "the VM has no channel org.qemu.guest_agent.0");
        var answer = await AskAsync(path, timeout, cancel);
        // Proxmox VE waits up to ten minutes for a trim, and our question is not passed on meanwhile.
        return answer.Outcome == ProbeOutcome.Unreachable && HasOtherClient(path)
            ? new(ProbeOutcome.Unknown, "another program is using the guest agent")
            : answer;
    }

    /// <summary>
    /// Whether QEMU's end of a connection is still referenced by the other end. That is its third reference in /proc/net/unix, whose
    /// columns are slot, references, protocol, flags, type, state (3 = accepted), inode and path.
    /// </summary>
    private static bool HasOtherClient(string path)
    {
        const string table = "/proc/net/unix";
        static string Plain(string name) => name.StartsWith("/var/run/", StringComparison.Ordinal) ? name["/var".Length..] : name;
        return File.Exists(table) && File.ReadLines(table)
            .Select(line => line.Split(' ', 8, StringSplitOptions.RemoveEmptyEntries))
            .Any(row => row is [_, "00000003", _, _, _, "03", not "0", var name] && Plain(name) == Plain(path));
    }

    private static async Task<ProbeAnswer> AskAsync(string path, TimeSpan timeout, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(timeout);
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), limit.Token);
            var token = Random.Shared.Next(1, int.MaxValue);
            // The byte 0xFF makes the agent discard what an earlier client has left unfinished.
            byte[] request = [0xFF, .. Encoding.ASCII.GetBytes($"{{\"execute\":\"guest-sync\",\"arguments\":{{\"id\":{token}}}}}\n")];
            await socket.SendAsync(request, limit.Token);
            using var lines = new LineReader(new NetworkStream(socket), MaxLine);
            for (var read = 0; read < MaxLines && await lines.ReadLineAsync(limit.Token) is { } line; read++)
                if (Repeats(line, token)) return ProbeAnswer.Ok;
            return new(ProbeOutcome.Unknown, "the guest agent's channel gave no usable answer");
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return new(ProbeOutcome.Unreachable, $"no answer within {Spans.Of(timeout)}");
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.WouldBlock or SocketError.TryAgain)
        {
            // QEMU accepts nobody while a question is still waiting for the guest, and earlier pings have filled its backlog.
            return new(ProbeOutcome.Unreachable, "earlier questions have not been answered");
        }
        catch (Exception e) when (e is SocketException or IOException or ArgumentException)
        {
            return new(ProbeOutcome.Unknown, $"{path}: {e.Message}");
        }
    }

    private static bool Repeats(string line, int token)
    {
        try
        {
            using var json = JsonDocument.Parse(line);
            if (json.RootElement.ValueKind != JsonValueKind.Object || !json.RootElement.TryGetProperty("return", out var value))
                return false;
            return value.ValueKind == JsonValueKind.Number && value.TryGetInt32(out var number) && number == token;
        }
        catch (JsonException)
        {
            return false;
        }
    }
}

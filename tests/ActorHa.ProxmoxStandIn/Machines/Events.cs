using System.Diagnostics;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;

namespace ActorHa.ProxmoxStandIn.Machines;

/// <summary>
/// qmeventd (of qemu-server): each VM has a line to it. A guest that shuts down leaves its QEMU standing (<c>-no-shutdown</c>) until this
/// one lets it go. After each end it calls <c>qm cleanup ID CLEAN GUEST</c>.
/// </summary>
internal sealed class Events(StandInNode node)
{
    private const int SocketLevel = 1, PeerCredentials = 17;

    internal static string Socket(StandInNode node) => Path.Combine(node.Run, "qmeventd.sock");

    internal void Listen()
    {
        File.Delete(Socket(node));
        using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(new UnixDomainSocketEndPoint(Socket(node)));
        listener.Listen(64);
        while (true)
        {
            var line = listener.Accept();
            new Thread(() => Follow(line)) { IsBackground = true }.Start();
        }
    }

    private void Follow(Socket socket)
    {
        var (clean, guest) = (false, false);
        var id = IdOf(socket);
        using var reader = new StreamReader(new NetworkStream(socket, ownsSocket: true));
        try
        {
            socket.Send("{\"execute\":\"qmp_capabilities\"}\n"u8);
            while (reader.ReadLine() is { } line)
            {
                // Being let go it says the same once more, as the host's doing.
                if (clean) continue;
                using var json = JsonDocument.Parse(line);
                if (!json.RootElement.TryGetProperty("event", out var name) || name.GetString() != "SHUTDOWN") continue;
                (clean, guest) = (true, json.RootElement.GetProperty("data").GetProperty("guest").GetBoolean());
                if (!node.IsStopped("qmeventd")) socket.Send(Encoding.UTF8.GetBytes("{\"execute\":\"quit\"}\n"));
            }
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            // It was killed.
        }
        if (id is not null) CleanUp(id, clean, guest);
    }

    private static void CleanUp(string id, bool clean, bool guest)
    {
        using var call = Process.Start(Programs.DotNet, Programs.Own("qm", ["cleanup", id, clean ? "1" : "0", guest ? "1" : "0"]));
        call.WaitForExit();
    }

    /// <summary>Whose line it is: the kernel knows the process at its other end.</summary>
    private static string? IdOf(Socket socket)
    {
        var credentials = new byte[12];
        socket.GetRawSocketOption(SocketLevel, PeerCredentials, credentials);
        try
        {
            var words = File.ReadAllText($"/proc/{BitConverter.ToInt32(credentials)}/cmdline").Split('\0');
            return words[Array.IndexOf(words, "-id") + 1];
        }
        catch (IOException)
        {
            return null;
        }
    }
}

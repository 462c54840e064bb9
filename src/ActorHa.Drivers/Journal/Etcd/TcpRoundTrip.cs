using System.Net.Sockets;

namespace ActorHa.Drivers.Journal.Etcd;

/// <summary>The round trip that the kernel has measured. Unlike the duration of a call, it does not grow with the peer's load.</summary>
internal static class TcpRoundTrip
{
    /// <summary>TCP_INFO of tcp(7), and the offsets of <c>tcpi_rtt</c> and <c>tcpi_min_rtt</c>, both in microseconds.</summary>
    private const int TcpInfo = 11, Smoothed = 68, Shortest = 148;

    /// <summary>The shortest one of the last five minutes, or the average before Linux 4.6. Null without a connection.</summary>
    public static TimeSpan? Of(Socket? socket)
    {
        if (!OperatingSystem.IsLinux() || socket is not { ProtocolType: ProtocolType.Tcp }) return null;
        try
        {
            Span<byte> info = stackalloc byte[Shortest + sizeof(uint)];
            var length = socket.GetRawSocketOption((int)ProtocolType.Tcp, TcpInfo, info);
            var microseconds = BitConverter.ToUInt32(info[(length == info.Length ? Shortest : Smoothed)..]);
            return microseconds == uint.MaxValue ? null : TimeSpan.FromMicroseconds(microseconds);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            return null;
        }
    }
}

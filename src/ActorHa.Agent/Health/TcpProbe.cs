using System.Net;
using System.Net.Sockets;
using ActorHa.Core;

namespace ActorHa.Agent.Health;

/// <summary>Connects to a guest's port, and tells apart whose fault a failure is.</summary>
internal static class TcpProbe
{
    public static async Task<ProbeAnswer> RunAsync(ProbeConfig probe, CancellationToken cancel)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        timeout.CancelAfter(probe.Timeout);
        var (socket, failure) = await ConnectAsync(new Uri($"tcp://{probe.Target}"), probe.Timeout, timeout.Token);
        socket?.Dispose();
        return failure ?? ProbeAnswer.Ok;
    }

    /// <summary>A connection to the URI's host and port, or why there is none.</summary>
    /// <param name="target">The host and port.</param>
    /// <param name="limit">The timeout to name in a failure's message.</param>
    /// <param name="timeout">Ends the attempt.</param>
    public static async Task<(Socket? Socket, ProbeAnswer? Failure)> ConnectAsync(Uri target, TimeSpan limit, CancellationToken timeout)
    {
        IPAddress[] addresses;
        try
        {
            addresses = await Dns.GetHostAddressesAsync(target.IdnHost, timeout);
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            // The name server may be a VM that is down itself.
            return (null, new(ProbeOutcome.Unknown, $"the name {target.Host} cannot be resolved"));
        }

        var where = $"{target.Host}:{target.Port}";
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(addresses, target.Port, timeout);
            return (socket, null);
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            socket.Dispose();
            return (null, (e as SocketException)?.SocketErrorCode switch
            {
                null or SocketError.TimedOut => new(ProbeOutcome.Unreachable, $"no connection to {where} within {Spans.Of(limit)}"),
                SocketError.HostUnreachable or SocketError.HostDown => new(ProbeOutcome.Unreachable, $"{where} is unreachable"),
                SocketError.ConnectionRefused or SocketError.ConnectionReset => new(ProbeOutcome.Fails, $"{where} refuses connections"),
                // No route, no free port, a local firewall: the packet has never left this member.
                var error => new(ProbeOutcome.Unknown, $"this member cannot connect to {where} ({error})"),
            });
        }
    }
}

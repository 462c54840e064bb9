using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;

namespace ActorHa.Drivers.Storage.Nfs;

/// <summary>The result of one NFS operation.</summary>
internal sealed record NfsReply(uint Status, byte[] Result)
{
    /// <summary>The beginning of a successful result.</summary>
    /// <exception cref="IOException">The operation has failed.</exception>
    public byte[] Bytes(int count) =>
        Status == 0 && Result.Length >= count ? Result[..count] : throw new IOException($"the NFS server answers with error {Status}");
}

/// <summary>Sends single NFSv4.1 operations as root, with AUTH_SYS (RFC 5531, RFC 8881).</summary>
internal sealed class NfsConnection : IDisposable
{
    private const uint LastFragment = 0x8000_0000;
    private const int MaxReply = 1 << 16;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    private readonly Socket _socket;
    private readonly NetworkStream _stream;
    private uint _calls;

    /// <exception cref="IOException">The server cannot be reached.</exception>
    public NfsConnection(IPEndPoint server)
    {
        // Without lingering, a request that was not sent in time can never arrive later.
        _socket = new(server.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true, LingerState = new(true, 0) };
        try
        {
            BindAsRoot();
            using var limit = new CancellationTokenSource(Timeout);
            _socket.ConnectAsync(server, limit.Token).AsTask().GetAwaiter().GetResult();
            _stream = new(_socket) { ReadTimeout = (int)Timeout.TotalMilliseconds, WriteTimeout = (int)Timeout.TotalMilliseconds };
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            _socket.Dispose();
            throw new StorageTimeoutException($"the NFS server {server.Address} does not answer");
        }
    }

    public static byte[] Numbers(ReadOnlySpan<uint> numbers)
    {
        var bytes = new byte[numbers.Length * 4];
        for (var i = 0; i < numbers.Length; i++) BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(i * 4), numbers[i]);
        return bytes;
    }

    public static byte[] Text(string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        return [.. Numbers([(uint)bytes.Length]), .. bytes, .. new byte[-bytes.Length & 3]];
    }

    /// <summary>Reads the reply to a call. An error of the RPC layer, or of the whole request, is a status too.</summary>
    /// <exception cref="IOException">The reply is malformed, or belongs to another call.</exception>
    internal static NfsReply Parse(byte[] reply, uint call)
    {
        var at = 0L;
        if (Number() != call || Number() != 1) throw new IOException("the NFS server's reply is not understood");
        if (Number() != 0) return new(uint.MaxValue, []);
        _ = Number();
        SkipText();
        if (Number() != 0) return new(uint.MaxValue, []);
        var status = Number();
        SkipText();
        if (status != 0) return new(status, []);
        // The count of results, the operation, and its status.
        _ = (Number(), Number(), Number());
        return new(0, reply[(int)at..]);

        uint Number() => (at += 4) <= reply.Length
            ? BinaryPrimitives.ReadUInt32BigEndian(reply.AsSpan((int)at - 4))
            : throw new IOException("the NFS server's reply is too short");

        void SkipText()
        {
            var length = Number();
            at += (length + 3L) & ~3L;
        }
    }

    /// <exception cref="IOException">No reply has come.</exception>
    public NfsReply Call(uint operation, byte[] arguments)
    {
        byte[] root = [.. Numbers([0]), .. Text("actorha"), .. Numbers([0, 0, 0])];
        // A call of program 100003, version 4, procedure COMPOUND; no verifier, no tag, minor version 1, one operation.
        var header = Numbers([++_calls, 0, 2, 100003, 4, 1, 1, (uint)root.Length]);
        byte[] call = [.. header, .. root, .. Numbers([0, 0, 0, 1, 1, operation]), .. arguments];
        _stream.Write([.. Numbers([LastFragment | (uint)call.Length]), .. call]);
        List<byte> reply = [];
        for (var mark = 0u; mark < LastFragment;)
        {
            mark = BinaryPrimitives.ReadUInt32BigEndian(Read(4));
            var length = mark & ~LastFragment;
            if (length == 0 || reply.Count + length > MaxReply) throw new IOException("the NFS server's reply is not understood");
            reply.AddRange(Read((int)length));
        }
        return Parse([.. reply], _calls);
    }

    public void Dispose()
    {
        _stream.Dispose();
        _socket.Dispose();
    }

    private byte[] Read(int count)
    {
        var bytes = new byte[count];
        _stream.ReadExactly(bytes);
        return bytes;
    }

    /// <summary>Many servers trust only calls from ports that need root. These are the ones that Linux's own client uses.</summary>
    private void BindAsRoot()
    {
        var any = _socket.AddressFamily == AddressFamily.InterNetworkV6 ? IPAddress.IPv6Any : IPAddress.Any;
        for (var tries = 0; tries < 20 && !_socket.IsBound; tries++)
        {
            try
            {
                _socket.Bind(new IPEndPoint(any, RandomNumberGenerator.GetInt32(665, 1024)));
            }
            catch (SocketException)
            {
                // The port is in use, or this is not root.
            }
        }
    }
}

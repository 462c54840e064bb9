using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using ActorHa.Core;

namespace ActorHa.Drivers.Tests.Fencing;

/// <summary>
/// A BMC for the real ipmitool that counts logins, and has oddities which ipmi_sim lacks. It speaks RMCP+ with cipher suite 17, as in
/// section 13 of the IPMI 2.0 specification, and serves one session at a time. ipmitool's <c>lanplus.c</c> verifies each answer.
/// </summary>
internal sealed class ScriptedBmc : IDisposable
{
    public const string Password = "made-up-password";
    public const byte InvalidCommand = 0xc1;

    private const int Message = 0, OpenSession = 0x10, Rakp1 = 0x12, Rakp3 = 0x14;

    /// <summary>The BMC's random number, its GUID in the key exchange, and the initialisation vector.</summary>
    private static readonly byte[] Zeros = new byte[16];

    private readonly UdpClient _udp = new(new IPEndPoint(IPAddress.Loopback, 0));
    private byte[] _clientId = [], _clientRandom = [], _sessionKey = [];
    private byte[] _firstProof = [];
    private int _sequence, _sessionsOfClient;

    public ScriptedBmc() => _ = Task.Run(ServeAsync);

    /// <summary>The completion code and data for Get System GUID.</summary>
    public byte[] GuidAnswer { get; init; } = [0, .. Zeros];

    /// <summary>The same for Get Chassis Status; null = the truth.</summary>
    public byte[]? StatusAnswer { get; init; }

    public bool AnswersLogout { get; init; } = true;

    /// <summary>How long it needs for its proof of the password, the answer to RAKP 1.</summary>
    public TimeSpan ProofDelay { get; init; }

    /// <summary>It holds its first proof for a client back, and sends that in answer to the second attempt.</summary>
    public bool IsFirstProofLate { get; set; }

    /// <summary>The password that it has for the user now.</summary>
    public string AcceptedPassword { get; set; } = Password;

    public bool IsOn { get; set; } = true;

    public int Logins { get; private set; }

    public DeviceConfig Config => new("ipmi", new Dictionary<string, string>
    {
        ["port"] = $"{((IPEndPoint)_udp.Client.LocalEndPoint!).Port}",
        ["user"] = "fencer",
        ["privilege"] = "operator",
        ["cipher"] = "17",
        ["timeout-ms"] = "30000",
        ["check-guid"] = "yes",
    }.ToImmutableSortedDictionary());

    public void Dispose() => _udp.Dispose();

    private static byte[] Plain(byte kind, byte[] body) => [6, kind, .. new byte[8], (byte)body.Length, 0, .. body];

    private static byte[] Reply(byte[] request, byte[] data) =>
        [.. Summed([request[3], (byte)(request[1] + 4)]), .. Summed([request[0], request[4], request[5], .. data])];

    private static byte[] Summed(byte[] bytes) => [.. bytes, unchecked((byte)-bytes.Sum(b => b))];

    private static byte[] Mac(byte[] key, byte[] data) => HMACSHA256.HashData(key, data);

    /// <summary>Ends with the socket.</summary>
    private async Task ServeAsync()
    {
        while (true)
        {
            var packet = await _udp.ReceiveAsync();
            if (Answer(packet.Buffer) is not { } answer) continue;
            if (answer[1] == Rakp1 + 1) await Task.Delay(ProofDelay);
            await _udp.SendAsync((byte[])[6, 0, 0xff, 7, .. answer], packet.RemoteEndPoint);
        }
    }

    private byte[]? Answer(byte[] packet)
    {
        // Get Channel Authentication Capabilities comes in the format of IPMI 1.5.
        if (packet[4] == 0)
        {
            _sessionsOfClient = 0;
            return [.. new byte[9], 16, .. Reply(packet[14..], [0, 1, 0x80, 4, 2, 0, 0, 0, 0])];
        }
        var body = packet[16..(16 + BitConverter.ToUInt16(packet, 14))];
        switch (packet[5] & 0x3f)
        {
            case OpenSession:
                (_clientId, _sequence) = (body[4..8], 0);
                _sessionsOfClient++;
                return Plain(OpenSession + 1, [body[0], 0, 3, 0, .. _clientId, 1, 0, 0, 0, .. body[8..32]]);
            case Rakp1:
                return IsFirstProofLate ? Late(LogIn(body)) : LogIn(body);
            case Rakp3:
                var check = Mac(_sessionKey, [.. _clientRandom, .. body[4..8], .. Zeros])[..16];
                return Plain(Rakp3 + 1, [body[0], body[1], 0, 0, .. _clientId, .. check]);
            case Message:
                return InSession(body);
            default:
                return null;
        }
    }

    private byte[]? Late(byte[] proof)
    {
        if (_sessionsOfClient > 1) return _firstProof;
        _firstProof = proof;
        return null;
    }

    private byte[] LogIn(byte[] body)
    {
        // A repeated datagram is no new login.
        if (!body.AsSpan(8, 16).SequenceEqual(_clientRandom)) Logins++;
        var password = Encoding.ASCII.GetBytes(AcceptedPassword);
        byte[] user = [body[24], .. body[27..(28 + body[27])]];
        _clientRandom = body[8..24];
        _sessionKey = Mac(password, [.. _clientRandom, .. Zeros, .. user]);
        var proof = Mac(password, [.. _clientId, .. body[4..24], .. Zeros, .. Zeros, .. user]);
        return Plain(Rakp1 + 1, [body[0], 0, 0, 0, .. _clientId, .. Zeros, .. Zeros, .. proof]);
    }

    private byte[]? InSession(byte[] body)
    {
        using var aes = Aes.Create();
        aes.Key = DerivedKey(2)[..16];
        var request = aes.DecryptCbc(body.AsSpan(16), body.AsSpan(0, 16), PaddingMode.None);
        if (Execute(request) is not { } data) return null;
        var reply = Reply(request, data);
        var padding = 15 - (reply.Length % 16);
        byte[] padded = [.. reply, .. Enumerable.Range(1, padding).Select(n => (byte)n), (byte)padding];
        byte[] secret = [.. Zeros, .. aes.EncryptCbc(padded, Zeros, PaddingMode.None)];
        byte[] signed = [6, 0xc0, .. _clientId, .. BitConverter.GetBytes(++_sequence), (byte)secret.Length, 0, .. secret, 0xff, 0xff, 2, 7];
        return [.. signed, .. Mac(DerivedKey(1), signed)[..16]];
    }

    private byte[] DerivedKey(byte number) => Mac(_sessionKey, [.. Enumerable.Repeat(number, 20)]);

    private byte[]? Execute(byte[] request)
    {
        const int Chassis = 0, Status = 1, Control = 2;
        const int App = 6, DeviceId = 1, SystemGuid = 0x37, SetPrivilege = 0x3b, CloseSession = 0x3c;
        var command = (request[1] >> 2, (int)request[5]);
        if (command == (Chassis, Control)) IsOn = request[6] == 1;
        return command switch
        {
            (App, SetPrivilege) => [0, request[6]],
            (App, DeviceId) => [0, 0x20, 1, 1, 0, 2, 0, 0, 0, 0, 0, 0],
            (App, SystemGuid) => GuidAnswer,
            (App, CloseSession) => AnswersLogout ? [0] : null,
            (Chassis, Status) => StatusAnswer ?? [0, (byte)(IsOn ? 1 : 0), 0, 0],
            (Chassis, Control) => [0],
            _ => [InvalidCommand],
        };
    }
}

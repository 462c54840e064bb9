using System.Net;
using System.Security.Cryptography;

namespace ActorHa.Drivers.Storage.Nfs;

/// <summary>
/// Tells an NFSv4.1 server what a dead host would tell it after its next boot: that the client of this name has restarted. The server then
/// drops that client's locks at once (RFC 8881, 8.4.1 and 18.35.4). It needs nothing on the server, but does not work with Kerberos.
/// </summary>
internal static class NfsClientRestart
{
    private const uint ExchangeId = 42, CreateSession = 43, DestroySession = 44, DestroyClientId = 57;
    private const uint UpdatesConfirmedRecord = 0x4000_0000, WithoutPnfs = 0x0001_0000;
    private const uint NotSame = 10027;

    /// <summary>
    /// Whether the server has a client of this name, and takes this caller for its owner. It asks for an update with a wrong verifier,
    /// which changes nothing, and is refused with its own error only in that case.
    /// </summary>
    /// <exception cref="IOException">The server does not say.</exception>
    public static bool IsPossible(IPEndPoint server, string name)
    {
        using var nfs = new NfsConnection(server);
        return Identify(nfs, name, UpdatesConfirmedRecord).Status == NotSame;
    }

    /// <summary>Announces the restart. False if there is no such client, or it is no longer allowed.</summary>
    /// <exception cref="IOException">The server does not answer, or refuses.</exception>
    public static bool Announce(IPEndPoint server, string name, Func<bool> isAllowed)
    {
        using var nfs = new NfsConnection(server);
        if (Identify(nfs, name, UpdatesConfirmedRecord).Status != NotSame) return false;
        var client = Identify(nfs, name, WithoutPnfs).Bytes(12);
        // No padding, 8 KiB for a request and a reply, 1 KiB cached, 8 operations, one slot, no RDMA.
        uint[] channel = [0, 8192, 8192, 1024, 8, 1, 0];
        // Only this step takes effect. No flags, two channels, a callback program without authentication.
        if (!isAllowed()) return false;
        var created = nfs.Call(CreateSession, [.. client, .. NfsConnection.Numbers([0, .. channel, .. channel, 0x4000_0000, 1, 0])]);
        nfs.Call(DestroySession, created.Bytes(16));
        nfs.Call(DestroyClientId, client[..8]);
        return true;
    }

    private static NfsReply Identify(NfsConnection nfs, string name, uint flags) => nfs.Call(
        ExchangeId, [.. RandomNumberGenerator.GetBytes(8), .. NfsConnection.Text(name), .. NfsConnection.Numbers([flags, 0, 0])]);
}

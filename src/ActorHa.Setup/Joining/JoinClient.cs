using System.Net;
using System.Security.Cryptography.X509Certificates;

namespace ActorHa.Setup.Joining;

/// <summary>Asks the member that has issued a token.</summary>
/// <param name="token">The token.</param>
/// <param name="port">Where that member listens.</param>
public sealed class JoinClient(JoinToken token, int port = MemberAddress.JoinPort)
{
    private readonly IPEndPoint _server = new(token.Server, port);

    /// <summary>Whom the token is for. This does not use it up.</summary>
    /// <exception cref="SetupException">The token is refused, or there is no answer.</exception>
    public async Task<JoinOffer> AskAsync(CancellationToken cancel) =>
        (await ExchangeAsync([], cancel)).Offer ?? throw new SetupException($"{_server} has made no offer");

    /// <summary>Uses the token. Only a request with the same claim is answered again.</summary>
    /// <exception cref="SetupException">The token is refused, or there is no answer.</exception>
    public async Task<MemberSetup> ClaimAsync(byte[] claim, CancellationToken cancel) =>
        (await ExchangeAsync(claim, cancel)).Setup ?? throw new SetupException($"{_server} has sent no settings");

    private Task<JoinAnswer> ExchangeAsync(byte[] claim, CancellationToken cancel) => new JoinCall(_server, IsOurs)
    {
        IfOther = $"{_server} belongs to another cluster than this token: nothing was sent to it; get a new token",
        IfClosed = $"{token.Server} accepts no joins: the token has expired, or its agent is down; run actorha member add NAME there",
    }.ExchangeAsync(new(token.Secret, claim, ChecksSignatures: true), cancel);

    /// <summary>The clock does not count here: if it is wrong, the offer says so in plain words.</summary>
    private bool IsOurs(string authority, X509Certificate2 shown)
    {
        if (!Certificates.Fingerprint(authority).AsSpan().SequenceEqual(token.Fingerprint)) return false;
        using var signer = X509Certificate2.CreateFromPem(authority);
        return Certificates.IsSignedBy(shown, signer);
    }
}

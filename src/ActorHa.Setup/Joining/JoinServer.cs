using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Setup.Secrets;

namespace ActorHa.Setup.Joining;

/// <summary>Gives a machine with a valid token what it needs to become a member, and members their new secrets.</summary>
/// <param name="files">This member's files.</param>
/// <param name="settings">This member's settings, whose secrets are passed on.</param>
/// <param name="time">The clock.</param>
/// <param name="log">Told who was let in or refused.</param>
public sealed class JoinServer(SetupFiles files, MemberSettings settings, TimeProvider time, Action<string> log)
{
    private const int MaxConnections = 16, MaxGuesses = 5, MaxAddresses = 1024;
    private static readonly TimeSpan GuessWindow = TimeSpan.FromMinutes(1);

    private readonly JoinTokenStore _tokens = new(files, time);
    private readonly Dictionary<IPAddress, int> _guesses = [];
    private readonly Lock _gate = new();
    private DateTimeOffset _windowBegan;
    private int _connections;

    /// <summary>The journal's present state; null while this member is not sure of it.</summary>
    public Func<ClusterState?> State { get; init; } = () => ClusterState.Empty;

    /// <summary>Serves a socket that listens, until cancelled.</summary>
    public async Task RunAsync(Socket listener, CancellationToken cancel)
    {
        while (true)
        {
            var accepted = await listener.AcceptAsync(cancel);
            if (Volatile.Read(ref _connections) >= MaxConnections) accepted.Dispose();
            else _ = ServeAsync(accepted, cancel);
        }
    }

    private async Task ServeAsync(Socket accepted, CancellationToken cancel)
    {
        Interlocked.Increment(ref _connections);
        try
        {
            await using var tls = new SslStream(new NetworkStream(accepted, ownsSocket: true));
            var from = ((IPEndPoint)accepted.RemoteEndPoint!).Address;
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            limit.CancelAfter(JoinProtocol.Timeout);
            using var own = files.Own.Load();
            var options = new SslServerAuthenticationOptions
            {
                ServerCertificate = own,
                EnabledSslProtocols = SslProtocols.Tls13,
                CertificateChainPolicy = new() { DisableCertificateDownloads = true, RevocationMode = X509RevocationMode.NoCheck },
                // A joining machine has no certificate yet. A member's certificate is checked with its request.
                ClientCertificateRequired = true,
                RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is null or X509Certificate2,
            };
            await tls.AuthenticateAsServerAsync(options, limit.Token);
            var greeting = new JoinGreeting(await File.ReadAllTextAsync(files.AuthorityCertificate, limit.Token));
            await JoinProtocol.SendAsync(tls, greeting, JoinJson.Default.JoinGreeting, limit.Token);
            var request = await JoinProtocol.ReceiveAsync(tls, JoinJson.Default.JoinRequest, limit.Token);
            var shown = tls.RemoteCertificate as X509Certificate2;
            var answer = (State(), request.Wanted) switch
            {
                (null, _) => new($"{settings.Name} has no quorum: try again when it has"),
                (var state, null) => Answer(request, from, state),
                var (state, wanted) => new SecretServer(files, settings, state).Answer(wanted, shown, from, time.GetUtcNow()),
            };
            await JoinProtocol.SendAsync(tls, answer, JoinJson.Default.JoinAnswer, limit.Token);
        }
        catch (Exception e) when (e is IOException or SocketException or AuthenticationException or OperationCanceledException
            or JsonException)
        {
            // A port scan, or a client that was interrupted. A real client says what went wrong.
        }
        finally
        {
            Interlocked.Decrement(ref _connections);
        }
    }

    /// <summary>Answers one request at a time, so that two machines cannot both use a token.</summary>
    private JoinAnswer Answer(JoinRequest request, IPAddress from, ClusterState state)
    {
        lock (_gate)
        {
            var (now, self) = (time.GetUtcNow(), settings.Name);
            if ((now - _windowBegan).Duration() > GuessWindow)
            {
                _windowBegan = now;
                _guesses.Clear();
            }

            if (_guesses.GetValueOrDefault(from) >= MaxGuesses || _guesses.Count >= MaxAddresses)
                return new($"{self} was sent too many wrong tokens: try again in a minute");
            if (_tokens.Find(request.Secret) is not { } token)
            {
                _guesses[from] = _guesses.GetValueOrDefault(from) + 1;
                log($"{from} has sent a wrong token");
                return new($"{self} does not know this token, or has issued a newer one: run actorha member add NAME there");
            }

            var name = token.Member.Name;
            if (token.Expires <= now) return new($"this token has expired: run actorha member add {name} on {self} for a new one");
            if (TrustRules.RotationWaits(state) is not null)
                return new($"the secrets are being replaced: run actorha member add {name} on {self} for a new token");
            if (request.Claim.Length == 0)
                return new(Offer: new JoinOffer(settings.Cluster, token.Member, token.IsWitness, now, DashboardPassword() is not null));
            var claim = SHA256.HashData(request.Claim);
            if (token.ClaimHash.Length > 0 && !CryptographicOperations.FixedTimeEquals(token.ClaimHash, claim))
                return new($"this token has been used already: run actorha member add {name} on {self} for a new one");
            _tokens.Save(token with { ClaimHash = claim });
            log($"{from} has received the secrets to join as {name}");
            var setup = SetupOf(token, state);
            if (!token.IsWitness || !files.IsHostsOnly) return new(Setup: setup);
            var own = Certificates.NewMember(setup.Authority, name, token.Member.Address, now, isWitness: true);
            return new(Setup: setup with { Authority = setup.Authority with { Key = "" }, Own = own });
        }
    }

    private MemberSetup SetupOf(IssuedJoinToken token, ClusterState state) => new(
        settings.Cluster,
        token.Member,
        token.IsWitness,
        [.. MemberAddress.AllOf(settings).Where(member => member.Name != token.Member.Name)],
        files.Authority,
        new SecretRotationFiles(files, settings).HeartbeatKey,
        new SecretServer(files, settings, state).Passwords(token.IsWitness))
    {
        InstallsHook = settings.Proxmox.InstallsHook,
        DisablesSleep = File.Exists(files.DisableSleep),
        DashboardPassword = DashboardPassword(),
    };

    /// <summary>A new member serves the dashboard to other machines only if this one does.</summary>
    private string? DashboardPassword()
    {
        if (settings.Dashboard is not { PasswordFile: var file } dashboard || IPAddress.IsLoopback(dashboard.Listen.Address)) return null;
        return File.Exists(file) ? PasswordHash.Parse(File.ReadAllText(file))?.ToString() : null;
    }
}

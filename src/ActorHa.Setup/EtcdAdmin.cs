using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorHa.Configuration;

namespace ActorHa.Setup;

/// <summary>A member of etcd.</summary>
/// <param name="Id">etcd's number for it.</param>
/// <param name="Name">Empty until it has started once.</param>
/// <param name="PeerUrl">Where the other members reach it.</param>
/// <param name="ClientUrl">Where clients reach it; null until it has started once.</param>
/// <param name="IsLearner">The member has no vote yet.</param>
public sealed record EtcdMember(string Id, string Name, string PeerUrl, string? ClientUrl, bool IsLearner);

/// <summary>Reads and changes etcd's membership through its JSON gateway, which the command line can use without gRPC.</summary>
public sealed class EtcdAdmin : IDisposable
{
    private readonly IReadOnlyList<string> _urls;
    private readonly X509Certificate2? _own;
    private readonly HttpClient _http;

    /// <param name="members">Whom to ask, in this order.</param>
    /// <param name="authorities">The CA's file, as PEM; null with plain http.</param>
    /// <param name="own">The client's certificate; null with plain http.</param>
    public EtcdAdmin(IEnumerable<MemberAddress> members, string? authorities, KeyPair? own)
    {
        _urls = [.. members.Select(m => m.Etcd).OfType<string>()];
        var handler = new SocketsHttpHandler { UseProxy = false, ConnectTimeout = TimeSpan.FromSeconds(3) };
        if (authorities is not null && own is not null)
        {
            _own = own.Load();
            handler.SslOptions = new SslClientAuthenticationOptions
            {
                ClientCertificates = [_own],
                RemoteCertificateValidationCallback = Check,
                CertificateChainPolicy = CaCertificateFile.Trust(CaCertificateFile.Read(Encoding.UTF8.GetBytes(authorities))),
            };
        }

        _http = new HttpClient(handler) { Timeout = TimeSpan.FromSeconds(10), MaxResponseContentBufferSize = 1 << 20 };
    }

    /// <summary>Only a certificate for this name is accepted; null = that of any member.</summary>
    public string? ExpectedName { get; set; }

    /// <summary>Whether a member has shown a certificate of another CA, as all do once this machine has been revoked.</summary>
    public bool HasMetOtherAuthority { get; private set; }

    /// <summary>A client with a member's own addresses and certificates.</summary>
    public static EtcdAdmin Of(MemberSettings settings) => settings.Etcd.Tls is { } tls
        ? new(
            MemberAddress.AllOf(settings),
            File.ReadAllText(tls.CaFile),
            new KeyPair(File.ReadAllText(tls.CertificateFile), File.ReadAllText(tls.KeyFile)))
        : new(MemberAddress.AllOf(settings), null, null);

    /// <summary>Lists etcd's members, as reported by one that reaches a majority.</summary>
    /// <exception cref="SetupException">There is no such member.</exception>
    public Task<IReadOnlyList<EtcdMember>> ListAsync(CancellationToken cancel) => FirstAsync<IReadOnlyList<EtcdMember>>(async url =>
    {
        // etcd 3.4 lists from memory, also when it is cut off. A read goes through the majority first.
        await ReadAsync(url, cancel);
        var members = (await PostAsync(url, "cluster/member/list", [], cancel))["members"]?.AsArray() ?? [];
        return [.. members.Select(member => MemberOf(member!))];
    });

    /// <summary>Whether a member answers and is in touch with a majority.</summary>
    public async Task<bool> IsHealthyAsync(EtcdMember member, CancellationToken cancel)
    {
        try
        {
            if (member.ClientUrl is { } url) await ReadAsync(url, cancel);
            return member.ClientUrl is not null;
        }
        catch (SetupException)
        {
            return false;
        }
    }

    /// <summary>Whether a member's etcd is running. Its peer port is asked: without a majority it may not serve clients at all.</summary>
    public async Task<bool> AnswersAsync(MemberAddress member, CancellationToken cancel)
    {
        try
        {
            await SendAsync(new HttpRequestMessage(HttpMethod.Get, $"{member.EtcdPeer}/version"), cancel);
            return true;
        }
        catch (SetupException)
        {
            return false;
        }
    }

    /// <summary>The version at which the cluster works: that of its oldest member. An older program cannot join.</summary>
    /// <exception cref="SetupException">No member says.</exception>
    public Task<Version> VersionAsync(CancellationToken cancel) => FirstAsync(async url =>
    {
        var answer = await SendAsync(new HttpRequestMessage(HttpMethod.Get, $"{url}/version"), cancel);
        return Version.TryParse((string?)answer["etcdcluster"], out var version) ? version : throw new SetupException("it is starting");
    });

    /// <summary>Adds a member without a vote.</summary>
    /// <exception cref="SetupException">etcd refuses, or does not answer.</exception>
    public Task AddLearnerAsync(string peerUrl, CancellationToken cancel) =>
        ChangeAsync("add", new JsonObject { ["peerURLs"] = new JsonArray(JsonValue.Create(peerUrl)), ["isLearner"] = true }, cancel);

    /// <summary>Gives a learner its vote. etcd refuses until it has caught up.</summary>
    /// <exception cref="SetupException">etcd refuses, or does not answer.</exception>
    public Task PromoteAsync(EtcdMember member, CancellationToken cancel) => ChangeAsync("promote", new() { ["ID"] = member.Id }, cancel);

    /// <summary>Removes a member.</summary>
    /// <exception cref="SetupException">etcd refuses, or does not answer.</exception>
    public Task RemoveAsync(EtcdMember member, CancellationToken cancel) => ChangeAsync("remove", new() { ["ID"] = member.Id }, cancel);

    /// <inheritdoc/>
    public void Dispose()
    {
        _http.Dispose();
        _own?.Dispose();
    }

    private bool Check(object sender, X509Certificate? shown, X509Chain? chain, SslPolicyErrors errors)
    {
        const X509ChainStatusFlags unknown = X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot;
        HasMetOtherAuthority |= chain?.ChainStatus.Any(link => (link.Status & unknown) != 0) == true;
        if (errors != SslPolicyErrors.None)
            throw new SetupException($"its certificate is refused: {errors} {chain?.ChainStatus.FirstOrDefault().StatusInformation}");
        return ExpectedName is null || ((X509Certificate2)shown!).MatchesHostname(ExpectedName, allowWildcards: false);
    }

    private static EtcdMember MemberOf(JsonNode member) => new(
        (string?)member["ID"] ?? "",
        (string?)member["name"] ?? "",
        (string?)member["peerURLs"]?.AsArray().FirstOrDefault() ?? "",
        (string?)member["clientURLs"]?.AsArray().FirstOrDefault(),
        (bool?)member["isLearner"] ?? false);

    private Task<JsonNode> ReadAsync(string url, CancellationToken cancel) =>
        PostAsync(url, "kv/range", new JsonObject { ["key"] = Convert.ToBase64String("health"u8) }, cancel);

    private Task<JsonNode> ChangeAsync(string action, JsonObject body, CancellationToken cancel) =>
        FirstAsync(url => PostAsync(url, $"cluster/member/{action}", body, cancel));

    private async Task<T> FirstAsync<T>(Func<string, Task<T>> ask)
    {
        List<string> failures = [];
        foreach (var url in _urls)
        {
            try
            {
                return await ask(url);
            }
            catch (SetupException e)
            {
                failures.Add($"{url}: {e.Message}");
            }
        }

        throw new SetupException($"etcd has no majority, or refuses ({string.Join("; ", failures)})");
    }

    private Task<JsonNode> PostAsync(string url, string path, JsonObject body, CancellationToken cancel) =>
        SendAsync(new HttpRequestMessage(HttpMethod.Post, $"{url}/v3/{path}") { Content = new StringContent(body.ToJsonString()) }, cancel);

    private async Task<JsonNode> SendAsync(HttpRequestMessage request, CancellationToken cancel)
    {
        try
        {
            using var sent = request;
            using var response = await _http.SendAsync(sent, cancel);
            var answer = JsonNode.Parse(await response.Content.ReadAsStringAsync(cancel)) as JsonObject ?? [];
            return response.IsSuccessStatusCode ? answer : throw new SetupException((string?)answer["message"] ?? $"{response.StatusCode}");
        }
        // HttpClient does not wrap the error of a connection that is reset as soon as it is made.
        catch (Exception e) when (e is HttpRequestException or SocketException or JsonException)
        {
            throw new SetupException(FailureText.OfConnection(e), e);
        }
        catch (OperationCanceledException e) when (!cancel.IsCancellationRequested)
        {
            throw new SetupException("no answer", e);
        }
    }
}

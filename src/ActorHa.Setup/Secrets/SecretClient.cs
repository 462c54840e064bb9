using System.Net;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Setup.Joining;

namespace ActorHa.Setup.Secrets;

/// <summary>Fetches secrets from a host. Each method throws <see cref="SetupException"/> if that refuses or does not answer.</summary>
public sealed class SecretClient(SetupFiles files, MemberSettings settings, MemberName host, int port = MemberAddress.JoinPort)
{
    /// <summary>This member's secrets for the rotation to this key.</summary>
    public async Task<NextSecrets> NextAsync(string key, CancellationToken cancel) =>
        (await AskAsync(new(Rotation: key), cancel)).Next is { } next && next.Key() == key
            ? next
            : throw new SetupException($"{host} has sent another CA than the journal names");

    /// <summary>A password; null if this member is not to have it.</summary>
    public async Task<string?> PasswordAsync(string name, CancellationToken cancel) => (await AskAsync(new(Password: name), cancel)).Text;

    /// <summary>This member's certificate with a later end; null if that is not due by the host's clock.</summary>
    public async Task<string?> RenewedAsync(CancellationToken cancel) => (await AskAsync(new(), cancel)).Text;

    private async Task<JoinAnswer> AskAsync(SecretRequest request, CancellationToken cancel)
    {
        var server = MemberAddress.AllOf(settings).FirstOrDefault(member => member.Name == host.Value)
            ?? throw new SetupException($"the address of {host} is not known here");
        using var own = files.Own.Load();
        var call = new JoinCall(new IPEndPoint(server.Address, port), (_, shown) => SecretServer.IsOf(server, shown, files))
        {
            Client = (settings.Heartbeat.Listen.Address, own),
            IfOther = $"another machine than {host} answers at {server.Address}",
            IfClosed = $"the agent of {host} is down",
        };
        return await call.ExchangeAsync(new([], [], Wanted: request), cancel);
    }
}

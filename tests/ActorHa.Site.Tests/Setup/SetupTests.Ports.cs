using System.Text;
using System.Text.RegularExpressions;

namespace ActorHa.Site.Tests;

// Calls a host's ports with the files in a folder. The client accepts any server, so a refusal is always the host's.
public sealed partial class SetupTests
{
    private static string Client(string folder, string server, string certificate = "member.crt") =>
        $"openssl s_client -quiet -verify_quiet -connect {server} -cert {folder}/tls/{certificate} "
        + $"-cert_chain {folder}/tls/member.crt -key {folder}/tls/member.key";

    /// <summary>Whether a host keeps a connection with this certificate open. etcd's peer port also checks the address.</summary>
    private async Task<bool> OpensAsync(string folder, string certificate, int port, string on = "witness", string host = AddressOfA) =>
        (await _console.ExecuteAsync(on, $"timeout 2 {Client(folder, $"{host}:{port}", certificate)}")).Code == 124;

    private Task<string> SendAsync(string on, string folder, string server, string request) => _console.ShellAsync(
        on, $"echo {Convert.ToBase64String(Encoding.ASCII.GetBytes(request))} | base64 -d | {Client(folder, server)} | tr -cd ' -~\\n'");

    private Task<string> AskForPasswordAsync(string on, string folder)
    {
        const string request = """{"secret":"","claim":"","wanted":{"password":"ims-password"}}""";
        return SendAsync(on, folder, $"{AddressOfA}:7412", $"\0\0\0{(char)request.Length}{request}");
    }

    /// <summary>The old witness has a certificate, the password's hash, and the keys of its own sessions.</summary>
    private async Task DashboardRefusesAsync(string copy, string password)
    {
        const string own = "192.168.41.13:7443", host = $"{AddressOfA}:7443";
        var form = $"password={password}";
        var signedIn = await SendAsync("witness", copy, own, $"POST /login HTTP/1.0\r\nHost: {own}\r\nOrigin: https://{own}\r\n"
            + $"Content-Type: application/x-www-form-urlencoded\r\nContent-Length: {form.Length}\r\n\r\n{form}");
        var session = $"Cookie: {Regex.Match(signedIn, "actorha-session=[^;]+")}";
        var hash = await _console.ShellAsync("witness", $"cat {copy}/dashboard.password");
        Assert.Contains("HTTP/1.1 200", await GetAsync(own, session));
        Assert.Contains("HTTP/1.1 200", await GetAsync(host, $"Authorization: Bearer {password}"));
        Assert.Contains("HTTP/1.1 401", await GetAsync(host, session));
        Assert.Contains("HTTP/1.1 401", await GetAsync(host, $"Authorization: Bearer {hash}"));

        Task<string> GetAsync(string server, string header) =>
            SendAsync("witness", copy, server, $"GET /metrics HTTP/1.0\r\n{header}\r\n\r\n");
    }

    /// <summary>The port is open only during a migration, so the target drops the source's packets for that long.</summary>
    private async Task MigrationRefusesAsync(string copy)
    {
        const int port = 49152;
        await _console.ShellAsync(B, "nft 'add table ip held; add chain ip held arriving { type filter hook input priority 0; }; "
            + $"add rule ip held arriving ip saddr {AddressOfA} tcp dport {port} drop'");
        var moving = _console.TryAsync(A, $"vm move --live mail {B}");
        await _site.AwaitAsync("the migration's port", ListensAsync, Generous);
        Assert.False(await OpensAsync(copy, "member.crt", port, host: AddressOfB));
        Assert.True(await ListensAsync());
        await _console.ShellAsync(B, "nft delete table ip held");
        await moving;
        await _site.AwaitAsync($"mail to run on {B}", () => RunsOnAsync(B), Generous);

        async Task<bool> ListensAsync() => await _console.ShellAsync(B, $"ss -Hltn sport = :{port}") != "";
    }
}

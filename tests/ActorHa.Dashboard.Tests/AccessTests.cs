using System.Net;
using System.Net.Http.Headers;
using System.Text;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Dashboard.Access;

namespace ActorHa.Dashboard.Tests;

/// <summary>Who may see the cluster.</summary>
public sealed class AccessTests
{
    [Theory]
    [InlineData("/")]
    [InlineData("/history")]
    [InlineData("/guest?vm=vm000")]
    [InlineData("/events")]
    [InlineData("/act?do=Stop&vm=vm000")]
    [InlineData("/metrics")]
    [InlineData("/alarms/vm-waits")]
    [InlineData("/no-such-page")]
    public async Task Without_the_password_nothing_of_the_cluster_is_shown(string path)
    {
        await using var server = await TestServer.StartAsync(isSecure: true);
        using var client = server.Client();
        using var answer = await client.GetAsync(path);
        Assert.Equal(HttpStatusCode.Unauthorized, answer.StatusCode);
        Assert.DoesNotMatch("office|pve1|witness", await answer.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task A_session_outlasts_the_agent_and_ends_with_time_a_new_password_or_signing_out()
    {
        await using var server = await TestServer.StartAsync(isSecure: true);
        using var client = server.Client();
        Assert.Equal(HttpStatusCode.OK, await SignInAsync(client, TestServer.Password));
        await server.StopAsync();
        await server.ListenAsync();
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(client));
        server.Advance(Sessions.Lifetime + TimeSpan.FromSeconds(1));
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(client));

        Assert.Equal(HttpStatusCode.OK, await SignInAsync(client, TestServer.Password));
        server.SetPassword("another password");
        server.Server.Reload();
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(client));
        Assert.Equal(HttpStatusCode.Unauthorized, await SignInAsync(client, TestServer.Password));

        Assert.Equal(HttpStatusCode.OK, await SignInAsync(client, "another password"));
        (await client.PostAsync("/logout", null)).Dispose();
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(client));
    }

    [Fact]
    public async Task A_session_that_the_server_has_not_signed_is_refused()
    {
        await using var server = await TestServer.StartAsync(isSecure: true);
        using var client = server.Client();
        client.DefaultRequestHeaders.Add("Cookie", $"actorha-session=99999999999.{new string('0', 64)}");
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(client));
    }

    [Fact]
    public async Task After_five_wrong_passwords_even_the_right_one_waits_a_minute_but_a_session_goes_on()
    {
        await using var server = await TestServer.StartAsync(isSecure: true);
        using HttpClient guesser = server.Client(), person = server.Client();
        await SignInAsync(person, TestServer.Password);
        for (var i = 0; i < SignInLimiter.MaxPerAddress; i++)
            Assert.Equal(HttpStatusCode.Unauthorized, await SignInAsync(guesser, $"guess {i}"));
        Assert.Equal(HttpStatusCode.TooManyRequests, await SignInAsync(guesser, TestServer.Password));
        Assert.Equal(HttpStatusCode.TooManyRequests, await ScrapeAsync(guesser, TestServer.Password));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(person));
        server.Advance(SignInLimiter.Window);
        Assert.Equal(HttpStatusCode.OK, await SignInAsync(guesser, TestServer.Password));
    }

    [Fact]
    public void Guesses_from_many_addresses_are_limited_together_and_do_not_lock_a_known_address_out()
    {
        var (limiter, prometheus) = (new SignInLimiter(TimeProvider.System), IPAddress.Parse("192.0.2.200"));
        Assert.True(limiter.TryBegin(prometheus));
        limiter.WasRight(prometheus);
        Assert.Equal(SignInLimiter.MaxTotal, Enumerable.Range(1, 100).Count(i => limiter.TryBegin(IPAddress.Parse($"192.0.2.{i}"))));
        Assert.True(limiter.TryBegin(prometheus));
    }

    [Fact]
    public async Task Prometheus_uses_basic_authentication_as_often_as_it_likes()
    {
        await using var server = await TestServer.StartAsync(isSecure: true);
        using var client = server.Client();
        for (var i = 0; i < 2 * SignInLimiter.MaxPerAddress; i++)
            Assert.Equal(HttpStatusCode.OK, await ScrapeAsync(client, TestServer.Password));
        Assert.Equal(HttpStatusCode.Unauthorized, await ScrapeAsync(client, "wrong"));
    }

    [Fact]
    public async Task The_token_opens_the_metrics_and_nothing_else()
    {
        await using var server = await TestServer.StartAsync(isSecure: true);
        server.Users = [new(DashboardUser.Prometheus, DashboardRole.Metrics, $"{PasswordHash.Of("token", rounds: 1)}")];
        using var client = server.Client();
        client.DefaultRequestHeaders.Authorization = new("Bearer", "token");
        Assert.Contains("actorha_", await client.GetStringAsync("/metrics"));
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(client));
        using var form = new FormUrlEncodedContent([new("user", DashboardUser.Prometheus), new("password", "token")]);
        Assert.Equal(HttpStatusCode.Unauthorized, (await client.PostAsync("/login", form)).StatusCode);
    }

    [Fact]
    public async Task Plain_HTTP_on_the_loopback_needs_the_password_too()
    {
        await using var server = await TestServer.StartAsync();
        using var otherUser = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = server.Url };
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(otherUser));
    }

    [Fact]
    public async Task A_renewed_certificate_is_used_without_a_restart()
    {
        await using var server = await TestServer.StartAsync(isSecure: true);
        server.NewCertificate("second");
        using (var early = server.Client("second")) await Assert.ThrowsAsync<HttpRequestException>(() => StatusAsync(early));
        server.Server.Reload();
        using var client = server.Client("second");
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(client));
    }

    [Fact]
    public async Task A_password_file_without_a_hash_opens_nothing()
    {
        await using var server = await TestServer.StartAsync(isSecure: true);
        await File.WriteAllTextAsync(server.PasswordFile, "a password in the clear");
        Assert.Contains("actorha dashboard password", Assert.Throws<IOException>(server.Server.Reload).Message);
        using var client = server.Client();
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync(client));
        await server.StopAsync();
        await Assert.ThrowsAsync<IOException>(server.ListenAsync);
    }

    [Fact]
    public void A_damaged_hash_is_refused_or_matches_nothing_new()
    {
        var (random, stored) = (new Random(52), $"{PasswordHash.Of("the password", rounds: 9)}");
        Assert.True(PasswordHash.Parse($"{stored}\r\n")!.Matches("the password"));
        for (var i = 0; i < 2000; i++)
        {
            var at = random.Next(stored.Length);
            var damaged = stored.Remove(at, random.Next(2)).Insert(at, random.GetString("$=0Aa+ \0é", random.Next(3)));
            Assert.NotEqual(true, PasswordHash.Parse(damaged)?.Matches("another"));
        }
    }

    private static async Task<HttpStatusCode> StatusAsync(HttpClient client)
    {
        using var answer = await client.GetAsync("/");
        return answer.StatusCode;
    }

    private static async Task<HttpStatusCode> SignInAsync(HttpClient client, string password)
    {
        using var answer = await client.PostAsync("/login", new FormUrlEncodedContent([new("password", password)]));
        return answer.StatusCode;
    }

    private static async Task<HttpStatusCode> ScrapeAsync(HttpClient client, string password)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "/metrics");
        request.Headers.Authorization =
            new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"any:{password}")));
        using var answer = await client.SendAsync(request);
        return answer.StatusCode;
    }
}

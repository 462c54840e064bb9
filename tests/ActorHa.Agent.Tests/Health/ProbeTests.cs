using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using ActorHa.Agent.Health;
using ActorHa.Agent.Tests.Notifications;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.Testing;

namespace ActorHa.Agent.Tests.Health;

/// <summary>Each kind of probe against real sockets and programs, and whose fault each outcome is.</summary>
public sealed class ProbeTests : IDisposable
{
    private static readonly TimeSpan Generous = TimeSpan.FromSeconds(30), Short = TimeSpan.FromSeconds(1);
    private readonly Dictionary<string, Secret> _secrets = [];
    private readonly HealthProbeRunner _probes;

    public ProbeTests() => _probes = new(hypervisor: null, _secrets);

    public void Dispose() => _probes.Dispose();

    [Fact]
    public async Task An_open_port_answers_and_a_closed_one_is_the_guests_fault()
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        Assert.Equal(ProbeOutcome.Fails, (await RunAsync(ProbeKind.Tcp, $"{socket.LocalEndPoint}")).Outcome);
        socket.Listen();
        Assert.Equal(ProbeAnswer.Ok, await RunAsync(ProbeKind.Tcp, $"{socket.LocalEndPoint}"));
    }

    [Theory]
    [InlineData(200, false, ProbeOutcome.Answers)]
    [InlineData(302, false, ProbeOutcome.Answers)]
    [InlineData(503, false, ProbeOutcome.Fails)]
    [InlineData(200, true, ProbeOutcome.Answers)]
    public async Task A_web_server_is_judged_by_its_status_whoever_has_signed_its_certificate(int status, bool tls, ProbeOutcome outcome)
    {
        using var server = new WebServer(tls) { Answer = _ => (status, "text") };
        for (var i = 0; i < 2; i++) Assert.Equal(outcome, (await RunAsync(ProbeKind.Http, $"{server.Url}/up")).Outcome);
        Assert.Equal(["/up", "/up"], server.Requests.Select(request => request.Target));
    }

    [Fact]
    public async Task A_web_server_that_accepts_and_never_answers_has_failed()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        Assert.Equal(ProbeOutcome.Fails, (await RunAsync(ProbeKind.Http, $"http://{listener.LocalEndpoint}/", Short * 3)).Outcome);
    }

    [NeedsTheory("sh")]
    [InlineData("test $ACTORHA_VM = mail", ProbeOutcome.Answers, "")]
    [InlineData("printf 'SMTP \\033[31mCRITICAL'; exit 2", ProbeOutcome.Unreachable, "exited with code 2")]
    [InlineData("exit 3", ProbeOutcome.Unknown, "exited with code 3")]
    [InlineData("no-such-program", ProbeOutcome.Unknown, "exited with code 127")]
    [InlineData("head -c 10000000 /dev/zero; head -c 10000000 /dev/zero >&2", ProbeOutcome.Answers, "")]
    public async Task A_command_is_judged_by_its_exit_code(string script, ProbeOutcome outcome, string detail)
    {
        var answer = await RunAsync(ProbeKind.Command, Command("/bin/sh", "-c", script));
        Assert.Equal(outcome, answer.Outcome);
        Assert.Contains(detail, answer.Detail, StringComparison.Ordinal);
        Assert.DoesNotContain(answer.Detail, char.IsControl);
    }

    [NeedsFact("sh")]
    public async Task A_command_that_hangs_is_a_miss_and_one_that_is_missing_is_the_probers_fault()
    {
        Assert.Equal(ProbeOutcome.Unreachable, (await RunAsync(ProbeKind.Command, Command("/bin/sh", "-c", "sleep 600"), Short)).Outcome);
        Assert.Equal(ProbeOutcome.Unknown, (await RunAsync(ProbeKind.Command, Command("/nowhere/check"))).Outcome);
    }

    [Fact]
    public async Task A_request_takes_its_address_and_headers_from_the_members_secrets()
    {
        using var server = new WebServer { Answer = _ => (503, "") };
        _secrets["mail-db-url-password"] = new($"{server.Url}/up?apikey=Tr0ub4dor");
        _secrets["mail-db-authorization-password"] = new("Bearer Tr0ub4dor");

        var answer = await RunAsync(ProbeKind.Http, "", secrets: "url,Authorization");

        var request = Assert.Single(server.Requests);
        Assert.Equal(("/up?apikey=Tr0ub4dor", "Bearer Tr0ub4dor"), (request.Target, request.Headers["Authorization"]));
        Assert.Equal(new(ProbeOutcome.Fails, $"{server.Address} answers with status 503"), answer);
    }

    [Fact]
    public async Task A_server_that_is_not_trusted_gets_no_secret_and_has_not_failed()
    {
        using var server = new WebServer(tls: true);
        _secrets["mail-db-x-key-password"] = new("Tr0ub4dor");

        Assert.Equal(ProbeOutcome.Unknown, (await RunAsync(ProbeKind.Http, server.Url, secrets: "X-Key")).Outcome);
        Assert.Empty(server.Requests);
    }

    [NeedsFact("sh")]
    public async Task A_command_gets_its_secrets_as_variables_and_its_message_repeats_neither_them_nor_its_arguments()
    {
        _secrets["mail-db-mysql-pwd-password"] = new("Tr0ub4dor");
        var command = Command("/bin/sh", "-c", "echo $MYSQL_PWD $*; exit 2", "sh", "-H", "192.0.2.25", "-p", "hunter2", "--token=t0ken");

        var answer = await RunAsync(ProbeKind.Command, command, secrets: "MYSQL_PWD");

        Assert.Equal("/bin/sh exited with code 2: *** -H 192.0.2.25 -p *** --token=***", answer.Detail);
    }

    [Fact]
    public async Task The_message_of_a_program_in_a_container_does_not_repeat_its_arguments()
    {
        using var probes = new HealthProbeRunner(new RefusedLogin(), _secrets);
        var run = new RunProbe(1, new("mail"), new(ProbeKind.Exec, Command("/bin/check", "-p", "hunter2")));

        Assert.Equal("*** is wrong", (await probes.RunAsync(run, ClusterState.Empty, CancellationToken.None)).Detail);
    }

    [Fact]
    public async Task A_missing_secret_is_the_probers_fault()
    {
        var answer = await RunAsync(ProbeKind.Command, Command("/bin/false"), secrets: "PGPASSWORD");

        Assert.Equal(ProbeOutcome.Unknown, answer.Outcome);
        Assert.Contains("mail-db-pgpassword-password-file", answer.Detail);
    }

    private static string Command(params string[] words) => JsonSerializer.Serialize(words);

    private Task<ProbeAnswer> RunAsync(ProbeKind kind, string target, TimeSpan? timeout = null, string? secrets = null)
    {
        var run = new RunProbe(1, new("mail"), new(kind, target) { Timeout = timeout ?? Generous, Secrets = secrets }) { Name = "db" };
        return _probes.RunAsync(run, ClusterState.Empty, CancellationToken.None).WaitAsync(Generous * 2);
    }

    private sealed class RefusedLogin : IChecksGuests
    {
        public Task<ProbeAnswer> RunInGuestAsync(VmName vm, ProbeConfig probe, CancellationToken cancel) =>
            Task.FromResult(new ProbeAnswer(ProbeOutcome.Fails, "hunter2 is wrong"));

        public Task<ProbeAnswer> PingGuestAgentAsync(VmName vm, TimeSpan timeout, CancellationToken cancel) =>
            throw new NotSupportedException();

        public Task<ProbeAnswer> ReadDisksAsync(VmName vm, VmConfig config, TimeSpan timeout, CancellationToken cancel) =>
            throw new NotSupportedException();

        public Task<bool> ResumeAfterIoErrorAsync(VmName vm, CancellationToken cancel) => throw new NotSupportedException();
    }
}

using System.Text.Json;
using ActorHa.Agent.History;
using ActorHa.Agent.Quorum;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports.Api;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Api;

/// <summary>The local interface (see <see cref="ApiContract"/>): whoever may open the socket may operate the cluster, so only root may.</summary>
public sealed class ApiServer : IAsyncDisposable
{
    /// <summary>A command says all of itself: what is left out would be nothing, an operator without a name, and stand so in the journal.</summary>
    private static readonly JsonSerializerOptions Whole = new(ApiContract.Json) { RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true };

    /// <summary>As <c>actorha maintenance on --for</c> has it.</summary>
    private const long Century = 36_525L * 24 * 3600;

    private readonly Dictionary<string, Func<string, Command>> _orders = [];
    private readonly WebApplication _app;
    private readonly string _socket;

    /// <summary>Builds it; nothing listens yet.</summary>
    public ApiServer(
        string socket,
        string cluster,
        StatusPage page,
        ClusterReadModel readModel,
        CommandGateway gateway,
        ILoggerFactory logs,
        HistoryQueryService? history = null)
    {
        _socket = socket;
        // Empty: the usual builders look for appsettings.json below the working directory and watch it, which is "/" for a
        // service. The watcher's thread then wakes for every file of the machine that changes.
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton(logs);
        builder.Services.AddRoutingCore();
        builder.Services.ConfigureHttpJsonOptions(o => o.SerializerOptions.PropertyNamingPolicy = JsonNamingPolicy.CamelCase);
        builder.WebHost.UseKestrelCore().ConfigureKestrel(k =>
        {
            k.ListenUnixSocket(socket);
            k.Limits.MaxRequestBodySize = RequestBody.MostHeardOut;
        });
        _app = builder.Build();
        var log = logs.CreateLogger("interface");
        _app.Use((context, next) => AnswerAsync(context, next, log));
        Map(cluster, page, readModel, gateway, history ?? new HistoryQueryService(readModel, null));
    }

    /// <summary>Listens. A socket left by an earlier agent is replaced (one agent per host is held by a lock).</summary>
    public async Task StartAsync()
    {
        Os.PrivateFiles.MakeFolder(Path.GetDirectoryName(_socket)!);
        File.Delete(_socket);
        await _app.StartAsync();
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(_socket, UnixFileMode.UserRead | UnixFileMode.UserWrite);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync() => await _app.DisposeAsync();

    private void Map(string cluster, StatusPage page, ClusterReadModel readModel, CommandGateway gateway, HistoryQueryService history)
    {
        _app.MapGet(ApiContract.Status, () => Json(page.Page()));
        HistoryRoute.Map(_app, history, readModel);
        _app.MapGet(ApiContract.Config, () => readModel.Now is { } now
            ? Json(new ConfigDto(now.State.ConfigNumber, now.State.ConfigSha256, now.State.ConfigText))
            : Problem(StatusCodes.Status503ServiceUnavailable, "the journal is not read yet"));
        _app.MapGet($"{ApiContract.FenceConfirm}/{{host}}", (string host) => ConfirmationStatusMapper.Of(host, readModel) is { } dto
            ? Json(dto)
            : Problem(StatusCodes.Status404NotFound, $"there is no host {host}"));
        Post<ApplyConfigCommand>(ApiContract.ConfigApply, gateway, c => ConfigCommand(cluster, c));
        Post<VmCommand>(ApiContract.Vm, gateway, c => c.Action switch
        {
            VmAction.Start => new WantVm(new(c.Vm), true, c.Operator),
            VmAction.Stop => new WantVm(new(c.Vm), false, c.Operator),
            _ => new MoveVm(new(c.Vm), c.Target is { } t ? new MemberName(t) : null, c.Operator),
        });
        Post<MaintenanceCommand>(ApiContract.Maintenance, gateway, c => new SetMaintenance(c.On, LengthOf(c), c.Operator));
        Post<PowerCommand>(ApiContract.Power, gateway, c => new PowerHost(new(c.Host), c.Action == PowerAction.On, c.Force, c.Operator));
        Post<FenceConfirmCommand>(ApiContract.FenceConfirm, gateway, c => new ConfirmFence(new(c.Host), c.TypedName, c.Operator));
        Post<FenceDrillCommand>(ApiContract.FenceDrill, gateway, c => new DrillHost(new(c.Host), c.Operator));
        Post<HostReleaseCommand>(ApiContract.HostRelease, gateway, c => new ReleaseHost(new(c.Host), c.Operator));
        Post<StandbyCommand>(ApiContract.Standby, gateway, c => new SetStandby(new(c.Host), c.On, c.Operator));
        Post<JournalAcceptCommand>(ApiContract.JournalAccept, gateway, c => new AcceptJournal(c.TypedName, c.Operator));
    }

    private static TimeSpan? LengthOf(MaintenanceCommand c) => c.ForSeconds switch
    {
        null => null,
        >= 1 and <= Century => TimeSpan.FromSeconds(c.ForSeconds.Value),
        _ => throw new BadCommandException($"forSeconds: found {c.ForSeconds}, expected 1 to {Century}"),
    };

    private static Command ConfigCommand(string cluster, ApplyConfigCommand c)
    {
        var read = ClusterConfigReader.Parse(c.Text);
        // Once it is in force no other name can replace it.
        if (read.Config?.Name is { } name && name != cluster) throw new BadCommandException($"cluster.name: found {name}, expected {cluster}, the cluster of this member (member.cluster)");
        // What is in force already may hold them: nothing new begins with them.
        if (read.Config is not { } config || read.Doubts.Faults.Count > 0)
            throw new BadCommandException(string.Join("\n", read.Errors.Concat(read.Doubts.Faults)));
        var hash = JournalCodec.Hash(System.Text.Encoding.UTF8.GetBytes(read.Text));
        return new ApplyConfig(read.Text, hash, config, c.ExpectedNumber, c.Operator)
        {
            NewKeys = read.NewKeys,
            AllowOldDisks = [.. (c.AllowOldDisks ?? []).Select(vm => new VmName(vm ?? ""))],
        };
    }

    /// <summary>Where orders go that may be for another member; without it each is decided here.</summary>
    public Func<string, string, Command, Task<CommandResult>>? Give { get; set; }

    /// <summary>An order that was given at another member, as if it stood in a request to this one.</summary>
    /// <exception cref="FormatException">It cannot be read, and this is why.</exception>
    public Command Read(string path, string json)
    {
        try
        {
            return _orders.TryGetValue(path, out var read) ? read(json) : throw new BadCommandException($"there is no {path}");
        }
        catch (Exception e) when (e is JsonException or BadCommandException)
        {
            throw new FormatException(e.Message, e);
        }
    }

    private void Post<TBody>(string path, CommandGateway gateway, Func<TBody, Command> command)
    {
        _orders[path] = json => JsonSerializer.Deserialize<TBody>(json, Whole) is { } body
            ? Order(body)
            : throw new BadCommandException("an empty request");
        Take<TBody>(path, body => Give is { } give
            ? give(path, JsonSerializer.Serialize(body, ApiContract.Json), Order(body))
            : gateway.IssueAsync(Order(body)));

        Command Order(TBody body) => command(body) is { } order && !string.IsNullOrWhiteSpace(order.Operator)
            ? order
            : throw new BadCommandException("operator: found nothing, expected who orders it");
    }

    /// <summary>Adds something to look at. Before <see cref="StartAsync"/>.</summary>
    public void Show<T>(string path, Func<Task<T>> look) => _app.MapGet(path, async () => Json(await look()));

    /// <summary>Adds an order, also one that is no decision of the cluster. Before <see cref="StartAsync"/>.</summary>
    public void Take<TBody>(string path, Func<TBody, Task<CommandResult>> order) => _app.MapPost(path, async (HttpRequest request) =>
    {
        if (!request.HasJsonContentType()) return Problem(StatusCodes.Status415UnsupportedMediaType, "a command is application/json");
        try
        {
            request.Body = await RequestBody.ReadAsync(request.Body);
            var body = await request.ReadFromJsonAsync<TBody>(Whole);
            return body is null ? Problem(StatusCodes.Status400BadRequest, "an empty request") : Json(await order(body));
        }
        catch (Exception e) when (e is JsonException or BadCommandException)
        {
            return Problem(StatusCodes.Status400BadRequest, e.Message);
        }
        catch (BadHttpRequestException e)
        {
            return Problem(e.StatusCode, RequestBody.Why(e));
        }
        catch (TimeoutException e)
        {
            return Problem(StatusCodes.Status504GatewayTimeout, e.Message);
        }
    });

    internal static IResult Json<T>(T value) => Results.Json(value, ApiContract.Json);

    internal static IResult Problem(int status, string error) => Results.Json(new ApiProblem(error), ApiContract.Json, statusCode: status);

    /// <summary>What nobody has thought of is our fault, and is said so, to who asks and in the log.</summary>
    private static async Task AnswerAsync(HttpContext context, RequestDelegate next, ILogger log)
    {
        try
        {
            await next(context);
        }
        catch (Exception e) when (!context.Response.HasStarted && !context.RequestAborted.IsCancellationRequested)
        {
            ApiLog.Failed(log, e, context.Request.Path);
            context.Response.StatusCode = StatusCodes.Status500InternalServerError;
            await context.Response.WriteAsJsonAsync(new ApiProblem($"a fault of the agent: {e.Message}"), ApiContract.Json);
        }
    }

    private sealed class BadCommandException(string message) : Exception(message);
}

internal static partial class ApiLog
{
    [LoggerMessage(300, LogLevel.Error, "{Path} failed")]
    public static partial void Failed(ILogger log, Exception failure, string path);
}

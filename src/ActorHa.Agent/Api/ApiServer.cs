using System.Text.Json;
using ActorHa.Agent.History;
using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Ports.Api;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Api;

/// <summary>
/// Serves the API of <see cref="ApiContract"/> on a Unix socket. Access to the socket gives control of the cluster, so only root has it.
/// </summary>
public sealed class ApiServer : IAsyncDisposable
{
    private readonly WebApplication _app;
    private readonly string _socket;
    private readonly Dictionary<string, Func<object, Task<CommandResult>>> _commandHandlers = [];

    /// <summary>Builds the server without listening yet.</summary>
    public ApiServer(
        string socket,
        string cluster,
        StatusBuilder page,
        ClusterReadModel readModel,
        CommandGateway gateway,
        ILoggerFactory logs,
        HistoryQueryService? history = null)
    {
        _socket = socket;
        // The default builders watch the working directory for appsettings.json. For a service that is "/", so every changed file on the
        // machine would wake a thread.
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton(logs);
        builder.Services.AddRoutingCore();
        builder.Services.ConfigureHttpJsonOptions(o => o.SerializerOptions.PropertyNamingPolicy = JsonNamingPolicy.CamelCase);
        builder.WebHost.UseKestrelCore().ConfigureKestrel(k =>
        {
            k.ListenUnixSocket(socket);
            k.Limits.MaxRequestBodySize = RequestBody.MaxDrainedBytes;
        });
        _app = builder.Build();
        var log = logs.CreateLogger("interface");
        _app.Use((context, next) => AnswerAsync(context, next, log));
        _app.Use((context, next) => context.Request.Headers.ContainsKey(ApiContract.WaitsHeader) && page.IsStarting
            ? Problem(ApiContract.TooEarly, "the agent is starting").ExecuteAsync(context)
            : next(context));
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

    /// <summary>Issues a command from inside the agent, as if its body had been posted to this path.</summary>
    internal Task<CommandResult> IssueAsync(string path, object body) => _commandHandlers[path](body);

    private void Map(string cluster, StatusBuilder page, ClusterReadModel readModel, CommandGateway gateway, HistoryQueryService history)
    {
        _app.MapGet(ApiContract.Status, () => Json(page.Build()));
        HistoryRoute.Map(_app, query => AskHistory?.Invoke(query) ?? Task.FromResult(HistoryRoute.Answer(query, history, readModel)));
        _app.MapGet(ApiContract.Config, () => readModel.Now is { } now
            ? Json(new ConfigDto(now.State.ConfigNumber, now.State.ConfigSha256, now.State.ConfigText))
            : Problem(StatusCodes.Status503ServiceUnavailable, "the journal has not been read yet"));
        _app.MapGet($"{ApiContract.FenceConfirm}/{{host}}", (string host) => ConfirmationStatusMapper.Of(host, readModel) is { } dto
            ? Json(dto)
            : Problem(StatusCodes.Status404NotFound, $"there is no host {host}"));
        MapGet(ApiContract.StandbyPlan, query =>
            Task.FromResult(CommandPreview.OfStandby(readModel, new($"{query["host"]}"), isLater: query["later"] == "true")));
        var parser = new CommandParser(cluster, () => readModel.Now?.State);
        foreach (var (path, type) in parser.Routes)
        {
            MapPost(ApiContract.Preview + path, type, body => Task.FromResult(CommandPreview.Of(readModel, parser.Convert(path, body))));
            _commandHandlers[path] = body =>
            {
                var command = parser.Convert(path, body);
                if (command is DrillWatchdog && VoteMissing(page) is { } refusal) return Task.FromResult(refusal);
                if (IssueCommand is not { } give) return gateway.IssueAsync(command);
                return give(path, JsonSerializer.Serialize(body, type, ApiContract.Json), command);
            };
            MapPost(path, type, _commandHandlers[path]);
        }
    }

    /// <summary>The rules see only heartbeats. A drill that costs the quorum would have the other hosts' watchdogs reset them.</summary>
    private static CommandResult? VoteMissing(StatusBuilder page) =>
        page.Build().Alarms.FirstOrDefault(alarm => AlarmKinds.Named(alarm.Name) == AlarmKind.EtcdSilent) is { } silent
            ? new(false, $"{silent.Because}, and the quorum could be lost while the host reboots")
            : null;

    /// <summary>Issues a command that may have to be forwarded to another member. If null, every command is decided here.</summary>
    public Func<string, string, Command, Task<CommandResult>>? IssueCommand { get; set; }

    /// <summary>Answers a history query that may have to be forwarded. If null, every query is answered here.</summary>
    public Func<HistoryQuery, Task<HistoryDto>>? AskHistory { get; set; }

    /// <summary>Adds a GET route. Call it before <see cref="StartAsync"/>.</summary>
    public void MapGet<T>(string path, Func<Task<T>> look) => _app.MapGet(path, async () => Json(await look()));

    /// <summary>Adds a GET route with query parameters. A null result gives status 404.</summary>
    public void MapGet<T>(string path, Func<IQueryCollection, Task<T?>> look) where T : class =>
        _app.MapGet(path, async (HttpRequest request) =>
        {
            try
            {
                if (await look(request.Query) is { } found) return Json(found);
                return Problem(StatusCodes.Status404NotFound, $"{path} has no such entry");
            }
            catch (RefusedQueryException e)
            {
                return Problem(e.Status, e.Message);
            }
        });

    /// <summary>Adds a POST route for a command. Call it before <see cref="StartAsync"/>.</summary>
    public void MapPost<TBody>(string path, Func<TBody, Task<CommandResult>> order) => MapPost<TBody, CommandResult>(path, order);

    /// <summary>Adds a POST route with its own type of answer.</summary>
    public void MapPost<TBody, TAnswer>(string path, Func<TBody, Task<TAnswer>> order) =>
        MapPost(path, typeof(TBody), body => order((TBody)body));

    private void MapPost<T>(string path, Type type, Func<object, Task<T>> order) => _app.MapPost(path, async (HttpRequest request) =>
    {
        if (!request.HasJsonContentType()) return Problem(StatusCodes.Status415UnsupportedMediaType, "a command is application/json");
        try
        {
            request.Body = await RequestBody.ReadAsync(request.Body);
            var body = await request.ReadFromJsonAsync(type, CommandParser.Strict);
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

    /// <summary>Logs an unexpected exception, and reports it to the client as an internal error.</summary>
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
            await context.Response.WriteAsJsonAsync(new ApiProblem(FailureText.Of(e)), ApiContract.Json);
        }
    }
}

internal static partial class ApiLog
{
    [LoggerMessage(300, LogLevel.Error, "{Path} failed")]
    public static partial void Failed(ILogger log, Exception failure, string path);
}

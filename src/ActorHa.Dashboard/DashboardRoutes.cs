using ActorHa.Core;
using ActorHa.Dashboard.Access;
using ActorHa.Dashboard.Pages;
using ActorHa.Ports.Api;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using static ActorHa.Dashboard.Responses;

namespace ActorHa.Dashboard;

/// <summary>Answers the dashboard's requests.</summary>
internal sealed partial class DashboardRoutes(
    DashboardContent content, AccessRoutes access, TimeProvider time, ILogger log, CancellationToken stopping)
{
    private const string Policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
        + "form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);

    private static readonly Dictionary<string, (string Type, byte[] Bytes)> Assets = new[]
    {
        Asset("/dashboard.css", "text/css; charset=utf-8"),
        Asset("/dashboard.js", "text/javascript; charset=utf-8"),
        Asset("/icon.svg", "image/svg+xml"),
    }.ToDictionary();

    public async Task AnswerAsync(HttpContext context)
    {
        var headers = context.Response.Headers;
        (headers.ContentSecurityPolicy, headers.XContentTypeOptions, headers.CacheControl) = (Policy, "nosniff", "no-store");
        try
        {
            await RouteAsync(context);
        }
        catch (Exception e) when (!context.Response.HasStarted && !context.RequestAborted.IsCancellationRequested)
        {
            var (status, why) = e switch
            {
                DashboardBusyException or TimeoutException => (503, "The dashboard is busy. Try again in a moment."),
                TooManyAttemptsException => (429, e.Message),
                BadFilterException => (400, e.Message),
                BadHttpRequestException or InvalidDataException => (400, "The request cannot be read."),
                _ => (500, "Internal error: see the agent's log."),
            };
            if (status == 500) Failed(log, e);
            await SendAsync(context, status, why);
        }
    }

    private async Task RouteAsync(HttpContext context)
    {
        var (request, path) = (context.Request, context.Request.Path.Value ?? "/");
        var isForm = (request.Method, path) is ("POST", "/login" or "/logout" or "/act");
        if (!isForm && request.Method is not ("GET" or "HEAD")) await SendAsync(context, 405, "This page is read-only.");
        else if (isForm && access.IsFromElsewhere(request)) await SendAsync(context, 403, "Forms of other sites are refused.");
        else if (isForm && path == "/login") await access.SignInAsync(context);
        else if (isForm && path == "/logout") await access.SignOutAsync(context);
        else if (Assets.TryGetValue(path, out var asset)) await SendAsync(context, 200, asset.Type, asset.Bytes);
        else if (path == "/health") await HealthAsync(context);
        else if (await access.AdmitAsync(context, path) is { } user) await ShowAsync(context, path, user);
    }

    private async Task ShowAsync(HttpContext context, string path, DashboardUser user)
    {
        var mayAct = user.Role == DashboardRole.Operator;
        if (path == "/") await SendAsync(context, 200, Html, (await content.OverviewAsync(mayAct).WaitAsync(ContentTimeout)).Html);
        else if (path == "/act" && !mayAct) await access.RefuseViewerAsync(context);
        else if (path == "/act") await new ActionRoutes(content).AnswerAsync(context, user);
        else if (path == "/history") await SendAsync(context, Html, content.HistoryAsync(HistoryForm.Of(context.Request.Query)));
        else if (path == "/guest" && HistoryForm.Of(context.Request.Query) is { Vm.Length: > 0 } guest)
            await SendAsync(context, Html, content.GuestAsync(guest, mayAct));
        else if (path == "/metrics") await SendAsync(context, "text/plain; version=0.0.4; charset=utf-8", content.MetricsAsync());
        else if (path == "/events") await FollowAsync(context, mayAct, access.StaysAdmitted(context, user));
        else if (path == "/login") await access.OfferAsync(context);
        else if (ManualHtml.PageAt(path) is { } page) await SendAsync(context, Html, content.RunbookAsync(page));
        else await SendAsync(context, 404, "There is no such page.");
    }

    private async Task HealthAsync(HttpContext context)
    {
        var isHealthy = (await content.PictureAsync().WaitAsync(ContentTimeout)).Status.IsHealthy();
        await SendAsync(context, isHealthy ? 200 : 503, isHealthy ? "healthy" : "not healthy: run actorha status");
    }

    /// <summary>
    /// Says each second whether there is anything new. The page fetches that itself, so a stalled client holds no large buffer.
    /// </summary>
    private async Task FollowAsync(HttpContext context, bool mayAct, Func<bool> staysAdmitted)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, stopping);
        context.Response.ContentType = "text/event-stream";
        context.Response.Headers["X-Accel-Buffering"] = "no";
        over.CancelAfter(Sessions.Lifetime);
        while (!over.IsCancellationRequested && staysAdmitted())
        {
            var page = await content.OverviewAsync(mayAct).WaitAsync(ContentTimeout, over.Token);
            var now = time.GetUtcNow().ToUnixTimeMilliseconds();
            await context.Response.WriteAsync(
                $"data: {{\"page\":\"{page.Tag}\",\"journal\":{page.JournalIndex},\"now\":{now}}}\n\n", over.Token);
            await Task.Delay(Tick, over.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static (string, (string, byte[])) Asset(string path, string type)
    {
        using var resource = typeof(DashboardRoutes).Assembly.GetManifestResourceStream(path)!;
        var bytes = new byte[resource.Length];
        resource.ReadExactly(bytes);
        return (path, (type, bytes));
    }

    [LoggerMessage(1101, LogLevel.Error, "the dashboard could not answer a request")]
    private static partial void Failed(ILogger log, Exception cause);
}

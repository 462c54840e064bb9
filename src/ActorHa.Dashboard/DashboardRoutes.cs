using System.Net;
using System.Text;
using ActorHa.Dashboard.Access;
using ActorHa.Dashboard.Pages;
using ActorHa.Ports.Api;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace ActorHa.Dashboard;

/// <summary>Answers the dashboard's requests. None changes anything but the client's own session.</summary>
internal sealed partial class DashboardRoutes(
    DashboardContent content, PasswordGate gate, TimeProvider time, ILogger log, CancellationToken stopping)
{
    private const string Html = "text/html; charset=utf-8", Text = "text/plain; charset=utf-8", Cookie = "actorha-session";
    private const string TooMany = "Too many wrong passwords. Try again in a minute.";
    private const string Policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
        + "form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1), ContentTimeout = TimeSpan.FromSeconds(10);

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
                BusyException or TimeoutException => (503, "The dashboard is busy. Try again in a moment."),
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
        if (!gate.HasPassword && !IsThisMachine(request.Host.Host)) await SendAsync(context, 421, "Without a password, use localhost.");
        else if (gate.HasPassword && (request.Method, path) is ("POST", "/login")) await SignInAsync(context);
        else if (gate.HasPassword && (request.Method, path) is ("POST", "/logout")) SignOut(context);
        else if (request.Method is not ("GET" or "HEAD")) await SendAsync(context, 405, "The dashboard is read-only.");
        else if (Assets.TryGetValue(path, out var asset)) await SendAsync(context, 200, asset.Type, asset.Bytes);
        else if (path == "/health") await HealthAsync(context);
        else if (await AdmitAsync(context, path)) await ShowAsync(context, path);
    }

    /// <summary>
    /// Another site's script could otherwise read the dashboard, through a name of its own that it points at this machine.
    /// </summary>
    private static bool IsThisMachine(string host) => host == "localhost" || IPAddress.TryParse(host, out _);

    private async Task ShowAsync(HttpContext context, string path)
    {
        const string alarms = "/alarms/";
        var runbook = path.StartsWith(alarms, StringComparison.Ordinal) ? path[alarms.Length..] : null;
        if (path == "/") await SendAsync(context, 200, Html, (await content.OverviewAsync().WaitAsync(ContentTimeout)).Html);
        else if (path == "/history") await SendAsync(context, Html, content.HistoryAsync(HistoryForm.Of(context.Request.Query)));
        else if (path == "/guest" && HistoryForm.Of(context.Request.Query) is { Vm.Length: > 0 } guest)
            await SendAsync(context, Html, content.GuestAsync(guest));
        else if (path == "/metrics") await SendAsync(context, "text/plain; version=0.0.4; charset=utf-8", content.MetricsAsync());
        else if (path == "/events") await FollowAsync(context);
        else if (path == "/login") context.Response.Redirect("/");
        else if (runbook == "") await SendAsync(context, Html, content.RunbookAsync(null));
        else if (AlarmPages.Names.Contains(runbook)) await SendAsync(context, Html, content.RunbookAsync(runbook));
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
    private async Task FollowAsync(HttpContext context)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, stopping);
        context.Response.ContentType = "text/event-stream";
        context.Response.Headers["X-Accel-Buffering"] = "no";
        var session = gate.HasPassword ? gate.NewSession() : null;
        while (!over.IsCancellationRequested && (session is null || gate.IsSession(session)))
        {
            var page = await content.OverviewAsync().WaitAsync(ContentTimeout, over.Token);
            var now = time.GetUtcNow().ToUnixTimeMilliseconds();
            await context.Response.WriteAsync(
                $"data: {{\"page\":\"{page.Tag}\",\"journal\":{page.JournalIndex},\"now\":{now}}}\n\n", over.Token);
            await Task.Delay(Tick, over.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Whether the client may see the cluster. If not, it has been answered.</summary>
    private async Task<bool> AdmitAsync(HttpContext context, string path)
    {
        if (!gate.HasPassword || gate.IsSession(context.Request.Cookies[Cookie])) return true;
        var attempt = BasicPassword(context.Request) is { } password ? await gate.CheckAsync(password, From(context)) : Attempt.Wrong;
        if (attempt == Attempt.Right) return true;
        if (attempt == Attempt.TooMany)
        {
            await SendAsync(context, 429, TooMany);
        }
        else if (path == "/metrics")
        {
            context.Response.Headers.WWWAuthenticate = "Basic realm=\"ActorHa\", charset=\"UTF-8\"";
            await SendAsync(context, 401, "Use basic authentication with any user name and the dashboard's password.");
        }
        else
        {
            await SendAsync(context, 401, Html, await content.SignInAsync(null));
        }
        return false;
    }

    private static string? BasicPassword(HttpRequest request)
    {
        if (request.Headers.Authorization.ToString().Split(' ') is not [var scheme, var encoded]) return null;
        if (!scheme.Equals("Basic", StringComparison.OrdinalIgnoreCase)) return null;
        var bytes = new byte[encoded.Length];
        if (!Convert.TryFromBase64String(encoded, bytes, out var length)) return null;
        return Encoding.UTF8.GetString(bytes, 0, length).Split(':', 2).ElementAtOrDefault(1);
    }

    private async Task SignInAsync(HttpContext context)
    {
        var isForm = context.Request.ContentType?.StartsWith("application/x-www-form-urlencoded", StringComparison.OrdinalIgnoreCase);
        if (isForm != true) throw new InvalidDataException();
        var form = await context.Request.ReadFormAsync(context.RequestAborted);
        var attempt = await gate.CheckAsync(form["password"].ToString(), From(context));
        if (attempt != Attempt.Right)
        {
            var (status, why) = attempt == Attempt.TooMany ? (429, TooMany) : (401, "That is not the password.");
            await SendAsync(context, status, Html, await content.SignInAsync(why));
            return;
        }
        context.Response.Cookies.Append(Cookie, gate.NewSession(), new()
        {
            HttpOnly = true,
            Secure = context.Request.IsHttps,
            SameSite = SameSiteMode.Lax,
            MaxAge = PasswordGate.SessionLifetime,
        });
        context.Response.Redirect("/");
    }

    private static void SignOut(HttpContext context)
    {
        context.Response.Cookies.Delete(Cookie);
        context.Response.Redirect("/");
    }

    private static IPAddress From(HttpContext context) => context.Connection.RemoteIpAddress ?? IPAddress.None;

    private static Task SendAsync(HttpContext context, int status, string text) =>
        SendAsync(context, status, Text, Encoding.UTF8.GetBytes(text + "\n"));

    private static async Task SendAsync(HttpContext context, string type, Task<byte[]> body) =>
        await SendAsync(context, 200, type, await body.WaitAsync(ContentTimeout));

    /// <summary>In pieces: Kestrel copies whatever it is given at once, also for a client that does not read.</summary>
    private static async Task SendAsync(HttpContext context, int status, string type, byte[] body)
    {
        const int piece = 8 << 10;
        var response = context.Response;
        (response.StatusCode, response.ContentType, response.ContentLength) = (status, type, body.Length);
        for (var sent = 0; sent < body.Length; sent += piece)
            await response.Body.WriteAsync(body.AsMemory(sent, Math.Min(piece, body.Length - sent)), context.RequestAborted);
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

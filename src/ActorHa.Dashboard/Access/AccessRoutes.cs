using System.Net;
using System.Text;
using ActorHa.Core;
using Microsoft.AspNetCore.Http;
using static ActorHa.Dashboard.Responses;

namespace ActorHa.Dashboard.Access;

/// <summary>Signs users in and out, and finds out who sends a request.</summary>
/// <param name="content">Renders the page that asks for the password.</param>
/// <param name="gate">The users.</param>
/// <param name="sessions">Their sessions.</param>
/// <param name="url">Where browsers find the dashboard, which may be a reverse proxy.</param>
internal sealed class AccessRoutes(DashboardContent content, PasswordGate gate, Sessions sessions, Uri? url)
{
    private const string NoOperators = "There is no operator yet. To add one, run: actorha dashboard user set NAME --operator";

    /// <summary>Whether a browser says that another site has caused this request. Another port of this host gets its cookies too.</summary>
    public bool IsFromElsewhere(HttpRequest request)
    {
        if (request.Headers["Sec-Fetch-Site"] is [{ } site]) return site is not ("same-origin" or "none");
        string?[] own = ["", $"{request.Scheme}://{request.Host}", url?.GetLeftPart(UriPartial.Authority)];
        return !own.Contains($"{request.Headers.Origin}");
    }

    /// <summary>Returns the request's user. If access is denied, it sends the response and returns null.</summary>
    public async Task<DashboardUser?> AdmitAsync(HttpContext context, string path)
    {
        if (sessions.UserOf(context.User) is { } signedIn) return signedIn;
        if (SecretOf(context.Request) is { } secret)
        {
            var user = (path == "/metrics" ? gate.OfToken(secret) : null) ?? await gate.CheckAsync("", secret, From(context));
            if (user is not null) return user;
        }

        if (path == "/metrics")
        {
            context.Response.Headers.WWWAuthenticate = "Basic realm=\"ActorHa\", charset=\"UTF-8\"";
            await SendAsync(context, 401, "Use the token of actorha dashboard token, or any user name with the shared password.");
        }
        else
        {
            var hadASession = context.User.Identity is { IsAuthenticated: true };
            await AskAsync(context, 401, hadASession ? "Your session has ended. Sign in again." : null);
        }
        return null;
    }

    /// <summary>A test of whether a client that was admitted as this user still would be.</summary>
    public Func<bool> StaysAdmitted(HttpContext context, DashboardUser user) =>
        sessions.UserOf(context.User) is null ? () => gate.Find(user.Name) == user : () => sessions.UserOf(context.User) is not null;

    /// <summary>Lets a viewer sign in as another user.</summary>
    public Task OfferAsync(HttpContext context) => AskAsync(context, 200, gate.HasUsers ? null : NoOperators);

    /// <summary>Answers a viewer who has opened an action.</summary>
    public Task RefuseViewerAsync(HttpContext context) =>
        AskAsync(context, 403, $"Only operators may do this. {(gate.HasUsers ? "Sign in as one." : NoOperators)}");

    public async Task SignInAsync(HttpContext context)
    {
        var isForm = context.Request.ContentType?.StartsWith("application/x-www-form-urlencoded", StringComparison.OrdinalIgnoreCase);
        if (isForm != true) throw new InvalidDataException();
        var form = await context.Request.ReadFormAsync(context.RequestAborted);
        try
        {
            if (await gate.CheckAsync($"{form["user"]}", $"{form["password"]}", From(context)) is not { } user)
            {
                await AskAsync(context, 401, "That is not the password.");
                return;
            }
            await Sessions.BeginAsync(context, user);
            context.Response.Redirect("/");
        }
        catch (TooManyAttemptsException e)
        {
            await AskAsync(context, 429, e.Message);
        }
    }

    public async Task SignOutAsync(HttpContext context)
    {
        await sessions.EndAsync(context);
        context.Response.Redirect("/");
    }

    private async Task AskAsync(HttpContext context, int status, string? error) =>
        await SendAsync(context, status, Html, await content.SignInAsync(error, gate.HasUsers));

    private static string? SecretOf(HttpRequest request)
    {
        if (request.Headers.Authorization.ToString().Split(' ') is not [var scheme, var encoded]) return null;
        if (scheme.Equals("Bearer", StringComparison.OrdinalIgnoreCase)) return encoded;
        if (!scheme.Equals("Basic", StringComparison.OrdinalIgnoreCase)) return null;
        var bytes = new byte[encoded.Length];
        if (!Convert.TryFromBase64String(encoded, bytes, out var length)) return null;
        return Encoding.UTF8.GetString(bytes, 0, length).Split(':', 2).ElementAtOrDefault(1);
    }

    private static IPAddress From(HttpContext context) => context.Connection.RemoteIpAddress ?? IPAddress.None;
}

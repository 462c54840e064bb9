using System.Collections.Concurrent;
using System.Security.Claims;
using ActorHa.Core;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace ActorHa.Dashboard.Access;

/// <summary>
/// Sessions in ASP.NET Core's cookies, under keys that only this member has. One ends with its time, with signing out, and with any change
/// of its user.
/// </summary>
internal sealed class Sessions
{
    public static readonly TimeSpan Lifetime = TimeSpan.FromDays(14);

    private const string Scheme = CookieAuthenticationDefaults.AuthenticationScheme, EndedSuffix = ".ended";

    private readonly ConcurrentDictionary<string, bool> _ended = [];
    private readonly DirectoryInfo _folder;
    private readonly PasswordGate _gate;

    /// <summary>Adds the services. Keys and ended sessions are kept in the folder, so that both outlast the agent.</summary>
    public Sessions(IServiceCollection services, string folder, PasswordGate gate, TimeProvider time)
    {
        (_folder, _gate) = (new(folder), gate);
        foreach (var file in _folder.Exists ? _folder.GetFiles($"*{EndedSuffix}") : [])
        {
            if (time.GetUtcNow() - file.LastWriteTimeUtc > Lifetime) file.Delete();
            else _ended[file.Name[..^EndedSuffix.Length]] = true;
        }

        services.AddDataProtection().SetApplicationName("actorha").PersistKeysToFileSystem(_folder);
        services.AddAntiforgery(options => (options.FormFieldName, options.Cookie.Name) = ("token", "actorha-form"));
        services.AddAuthentication(Scheme).AddCookie(options =>
        {
            (options.Cookie.Name, options.TimeProvider) = ("actorha-session", time);
            (options.ExpireTimeSpan, options.SlidingExpiration) = (Lifetime, false);
        });
        // Otherwise the keys and the XML libraries are loaded at the start, also where nobody ever signs in.
        services.RemoveAll<IHostedService>();
    }

    /// <summary>The user whose session this is now; null = none.</summary>
    public DashboardUser? UserOf(ClaimsPrincipal session) =>
        session.FindFirstValue(ClaimTypes.NameIdentifier) is { } id && !_ended.ContainsKey(id)
        && _gate.Find(session.Identity!.Name ?? "") is { } user && session.HasClaim(ClaimTypes.Hash, user.Hash)
            ? user
            : null;

    public static Task BeginAsync(HttpContext context, DashboardUser user)
    {
        Claim[] claims =
            [new(ClaimTypes.NameIdentifier, $"{Guid.NewGuid():N}"), new(ClaimTypes.Name, user.Name), new(ClaimTypes.Hash, user.Hash)];
        return context.SignInAsync(new ClaimsPrincipal(new ClaimsIdentity(claims, Scheme)), new() { IsPersistent = true });
    }

    /// <summary>Signs out, and invalidates all copies of the session's cookie.</summary>
    public async Task EndAsync(HttpContext context)
    {
        await context.SignOutAsync();
        if (context.User.FindFirstValue(ClaimTypes.NameIdentifier) is { } id && _ended.TryAdd(id, true))
            await File.WriteAllBytesAsync(Path.Combine(_folder.FullName, id + EndedSuffix), []);
    }
}

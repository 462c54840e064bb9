using System.Net;
using System.Security.Cryptography;
using System.Text;
using ActorHa.Configuration;
using ActorHa.Core;
using Microsoft.Extensions.Logging;

namespace ActorHa.Dashboard.Access;

/// <summary>Too many wrong passwords came from an address.</summary>
internal sealed class TooManyAttemptsException() : Exception("Too many wrong passwords. Try again in a minute.");

/// <summary>Knows the users, and checks their passwords. This member's shared password is that of a viewer without a name.</summary>
internal sealed partial class PasswordGate(
    Func<PasswordHash> shared, Func<IReadOnlyList<DashboardUser>> users, ThrottledWorker worker, TimeProvider time, ILogger log)
{
    private readonly SignInLimiter _limiter = new(time);

    /// <summary>A digest of the password that was last right, so that not each scrape of Prometheus costs a slow hash.</summary>
    private volatile byte[] _right = [];

    public bool HasUsers => users().Any(user => user.Role >= DashboardRole.Viewer);

    /// <summary>The user as they are now; null if there is none.</summary>
    public DashboardUser? Find(string name) =>
        name.Length == 0 ? new("", DashboardRole.Viewer, $"{shared()}") : users().FirstOrDefault(user => user.Name == name);

    /// <summary>The user whose token this is; null = none.</summary>
    public DashboardUser? OfToken(string token) =>
        Find(DashboardUser.Prometheus) is { } user && PasswordHash.Parse(user.Hash)?.Matches(token) == true ? user : null;

    /// <summary>The user whose password this is; null = none. Any unknown name goes with the shared password, and takes as long.</summary>
    /// <exception cref="TooManyAttemptsException">The password was not checked.</exception>
    public async Task<DashboardUser?> CheckAsync(string name, string password, IPAddress from)
    {
        if (!_limiter.TryBegin(from)) throw new TooManyAttemptsException();
        var user = Find(name.Trim().ToLowerInvariant()) is { Role: >= DashboardRole.Viewer } named ? named : Find("")!;
        var digest = SHA256.HashData(Encoding.UTF8.GetBytes($"{user.Hash} {password}"));
        if (!CryptographicOperations.FixedTimeEquals(digest, _right)
            && !await worker.RunAsync(() => PasswordHash.Parse(user.Hash)?.Matches(password) == true))
        {
            WrongPassword(log, from);
            return null;
        }
        _right = digest;
        _limiter.WasRight(from);
        return user;
    }

    [LoggerMessage(1100, LogLevel.Warning, "a wrong dashboard password came from {Address}")]
    private static partial void WrongPassword(ILogger log, IPAddress address);
}

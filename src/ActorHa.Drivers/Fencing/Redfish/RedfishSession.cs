using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using ActorHa.Drivers.Fencing.Http;
using static ActorHa.Drivers.Fencing.Http.FenceDeviceException;

namespace ActorHa.Drivers.Fencing.Redfish;

/// <summary>One session at a BMC, reused for as long as the BMC keeps it: they allow only a few. For one caller at a time.</summary>
internal sealed class RedfishSession : IAsyncDisposable
{
    public const string Root = "/redfish/v1/", Link = "@odata.id";

    private readonly JsonEndpoint _endpoint;
    private readonly LoginPause _pause;
    private readonly (string Name, string Password) _user;
    private Action<HttpRequestHeaders>? _login;
    private string? _path;

    /// <summary>Where the last login has created a session. Knowing it saves a request when that session has ended.</summary>
    private string? _sessionsPath;

    public RedfishSession(IReadOnlyDictionary<string, string> options, string password, LoginPause pause)
    {
        (_user, _pause) = ((JsonEndpoint.Option(options, "user"), password), pause);
        Address = JsonEndpoint.AddressOf("https", options);
        _endpoint = new(Address, options);
    }

    public Uri Address { get; }

    /// <summary>Reads a resource.</summary>
    /// <exception cref="FenceDeviceException">The resource cannot be read.</exception>
    public async Task<JsonElement> GetAsync(string? path, DeviceCall call) =>
        await SendAsync(HttpMethod.Get, path, null, call) is var answer
            && answer is { IsSuccess: true, Body.ValueKind: JsonValueKind.Object }
            ? answer.Body
            : throw new FenceDeviceException($"{path} cannot be read: {Why(answer)}") { IsResourceMissing = true };

    /// <summary>Sends a request. Any sign that the session has ended leads to one new login.</summary>
    public async Task<JsonAnswer> SendAsync(HttpMethod method, string? path, object? body, DeviceCall call)
    {
        await call.GiveWayAsync();
        if (await InSessionAsync(method, path, body, call) is { } first) return first;
        await LoginAsync(call);
        var answer = await _endpoint.SendAsync(method, path, body, call, _login);
        if (answer.Status == HttpStatusCode.Unauthorized || IsForbidden(method, answer)) throw Refused(answer);
        _pause.NoteSuccess();
        return answer;
    }

    /// <summary>The status with the BMC's own message.</summary>
    public static string Why(JsonAnswer answer)
    {
        var error = answer.Body.At("error");
        var message = error.At("@Message.ExtendedInfo").Items().Select(ReasonIn).FirstOrDefault();
        return $"HTTP {(int)answer.Status} {message ?? error.At("message").Text()}".TrimEnd();
    }

    public async ValueTask DisposeAsync()
    {
        using var call = new DeviceCall(new(), TimeSpan.FromSeconds(1), TimeProvider.System, CancellationToken.None);
        await LogoutAsync(call);
        _endpoint.Dispose();
    }

    /// <summary>An iLO sends no text, but only a message's ID and arguments. An iLO 4 spells that key <c>MessageID</c>.</summary>
    private static string? ReasonIn(JsonElement info)
    {
        if (info.At("Message").Text() is { } message) return message;
        if ((info.At("MessageId").Text() ?? info.At("MessageID").Text()) is not { } id) return null;
        var arguments = string.Join(", ", info.At("MessageArgs").Items().Select(argument => argument.Text()));
        return arguments.Length > 0 ? $"{id}: {arguments}" : id;
    }

    /// <summary>A command may be forbidden to a user who is logged in. Reading never is.</summary>
    private static bool IsForbidden(HttpMethod method, JsonAnswer answer) =>
        method == HttpMethod.Get && answer.Status == HttpStatusCode.Forbidden;

    /// <summary>Null if there is no session, or it seems to have ended.</summary>
    private async Task<JsonAnswer?> InSessionAsync(HttpMethod method, string? path, object? body, DeviceCall call)
    {
        if (_login is null) return null;
        try
        {
            var answer = await _endpoint.SendAsync(method, path, body, call, _login);
            // A session whose token is refused has ended for certain, and needs no logout.
            if (answer.Status == HttpStatusCode.Unauthorized) _path = null;
            var isLoginPage = method == HttpMethod.Get && answer is { IsSuccess: true, Body.ValueKind: JsonValueKind.Undefined };
            return answer.Status is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden || isLoginPage ? null : answer;
        }
        // A command whose answer is lost may have been carried out, so only the fencer may repeat it. It reads first.
        catch (FenceDeviceException e) when (e.IsBrokenAnswer && method == HttpMethod.Get)
        {
            return null;
        }
    }

    private async Task LogoutAsync(DeviceCall call)
    {
        Task logout = _path is null ? Task.CompletedTask : _endpoint.SendAsync(HttpMethod.Delete, _path, null, call, _login);
        (_login, _path) = (null, null);
        await logout.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task LoginAsync(DeviceCall call)
    {
        // The old session may only seem to have ended, and a BMC has few.
        await LogoutAsync(call);
        if (_pause.Lasts) throw LoginRefused($"it has refused the user {_user.Name} or the password, {_pause.Note}");
        var sessions = _sessionsPath ?? await FindSessionsAsync(call);
        _sessionsPath = null;
        if (sessions is not null)
        {
            var answer = await _endpoint.SendAsync(HttpMethod.Post, sessions, new { UserName = _user.Name, _user.Password }, call);
            if (answer.Status == HttpStatusCode.Unauthorized) throw Refused(answer);
            if (answer.IsSuccess && answer.Headers.TryGetValues("X-Auth-Token", out var token))
            {
                _sessionsPath = sessions;
                _login = headers => headers.TryAddWithoutValidation("X-Auth-Token", token);
                _path = answer.Headers.Location is { IsAbsoluteUri: true } url ? url.AbsolutePath : answer.Headers.Location?.OriginalString;
                return;
            }
        }
        // The BMC does not support sessions, or has no free one.
        var basic = Convert.ToBase64String(Encoding.UTF8.GetBytes($"{_user.Name}:{_user.Password}"));
        _login = headers => headers.Authorization = new("Basic", basic);
    }

    private async Task<string?> FindSessionsAsync(DeviceCall call) =>
        (await _endpoint.SendAsync(HttpMethod.Get, Root, null, call)).Body.At("Links", "Sessions", Link).Text();

    private FenceDeviceException Refused(JsonAnswer answer)
    {
        _pause.NoteRefusal();
        (_login, _path) = (null, null);
        return LoginRefused($"it refuses the user {_user.Name} or the password ({Why(answer)})");
    }
}

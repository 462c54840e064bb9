using System.Net;
using System.Text.Json;
using ActorHa.Drivers.Fencing.Http;
using ActorHa.Ports;

namespace ActorHa.Drivers.Fencing.Plugs;

/// <summary>A switch of a Shelly of generation 2 or later, by its RPC over HTTP or HTTPS with digest authentication.</summary>
public sealed class ShellyPlug : SmartPlug
{
    private static readonly string[] Timers = ["auto_on", "auto_off"];

    /// <summary>From firmware 2.0 on, a plug without a free nonce answers 429 for two seconds, and then frees one.</summary>
    private static readonly TimeSpan Throttle = TimeSpan.FromSeconds(2.1);

    private readonly JsonEndpoint _endpoint;
    private readonly DigestLogin? _login;
    private readonly int _id;

    /// <exception cref="FormatException">An option is missing or wrong.</exception>
    public ShellyPlug(IReadOnlyDictionary<string, string> options, string? password, string plug, TimeProvider? time = null)
        : base(options, password, time)
    {
        _id = int.Parse(plug);
        _login = password is null ? null : new("admin", password);
        _endpoint = new(Address, options);
    }

    /// <inheritdoc/>
    public override string Name => $"shelly {Address.Host} switch {_id}";

    private protected override async Task<PlugStatus> StatusAsync(DeviceCall call)
    {
        var status = await CallAsync("Shelly.GetStatus", call);
        var relay = status.At($"switch:{_id}");
        return new(status.At("sys", "mac").Text(), relay.At("output").Truth(), relay.At("apower").Number());
    }

    private protected override async Task<SwitchAnswer> SetAsync(bool on, DeviceCall call)
    {
        var answer = await SendAsync($"/rpc/Switch.Set?id={_id}&on={(on ? "true" : "false")}", call);
        if (answer.IsSuccess && answer.Body.At("was_on").Truth() is not null) return new(SwitchResult.Answered, $"{Name}: switched");
        return new(answer.Status == HttpStatusCode.Unauthorized ? SwitchResult.Refused : SwitchResult.Unanswered, $"{Name}: {Why(answer)}");
    }

    private protected override async IAsyncEnumerable<HarmfulPlugSetting> BadSettingsAsync(PlugStatus status, DeviceCall call)
    {
        var config = await CallAsync($"Switch.GetConfig?id={_id}", call);
        var start = config.At("initial_state").Text();
        if (start == "off")
            yield return new("it stays off after a power failure: set initial_state to restore_last", PlugSettingHarm.LeavesHostOff);
        else if (start != "restore_last") yield return new("it may switch on when it restarts: set initial_state to restore_last");
        foreach (var timer in Timers.Where(timer => config.At(timer).Truth() == true))
            yield return new($"its timer {timer} would switch the host: turn it off");
        var jobs = (await CallAsync("Schedule.List", call, isOptional: true)).At("jobs").Items().FindAll(IsActive);
        var calls = jobs.SelectMany(job => job.At("calls").Items()).ToList();
        if (!calls.TrueForAll(IsUpdate)) yield return new("a schedule would switch the host: disable it");
        if (calls.Exists(IsUpdate))
            yield return new("it restarts for automatic firmware updates: turn them off", PlugSettingHarm.RestartsPlug);
        var scripts = (await CallAsync("Script.List", call, isOptional: true)).At("scripts").Items().FindAll(IsActive);
        foreach (var script in scripts) yield return new($"its script {NameOf(script)} could switch the host: stop and disable it");
    }

    private protected override ValueTask CloseAsync()
    {
        _endpoint.Dispose();
        return ValueTask.CompletedTask;
    }

    private static bool IsActive(JsonElement item) => item.At("enable").Truth() == true || item.At("running").Truth() == true;

    private static string NameOf(JsonElement script) =>
        script.At("name").Text() is { Length: > 0 } name ? $"\"{Core.PlainText.Short(name, 40)}\"" : $"{script.At("id").Number()}";

    private static bool IsUpdate(JsonElement call) => "Shelly.Update".Equals(call.At("method").Text(), StringComparison.OrdinalIgnoreCase);

    private static string Why(JsonAnswer answer) => answer.Status == HttpStatusCode.Unauthorized
        ? "it refuses the password"
        : $"HTTP {(int)answer.Status} {Core.PlainText.Short(answer.Body.At("message").Text(), 100)}".TrimEnd();

    private async Task<JsonElement> CallAsync(string method, DeviceCall call, bool isOptional = false)
    {
        var answer = await SendAsync($"/rpc/{method}", call);
        if (answer.IsSuccess || (isOptional && answer.Status == HttpStatusCode.NotFound)) return answer.Body;
        var isRefused = answer.Status == HttpStatusCode.Unauthorized;
        var mayLackRpc = isRefused || answer.Status == HttpStatusCode.NotFound;
        if (mayLackRpc && await IsFirstGenerationAsync(call))
            throw new FenceDeviceException("it is a first-generation Shelly, and this driver needs generation 2 or later");
        var why = $"{method.Split('?')[0]} fails: {Why(answer)}";
        throw isRefused ? FenceDeviceException.LoginRefused(why) : new FenceDeviceException(why);
    }

    /// <summary>Every Shelly describes itself without a login. The first generation has a <c>type</c>, the others a <c>gen</c>.</summary>
    private async Task<bool> IsFirstGenerationAsync(DeviceCall call)
    {
        var description = (await _endpoint.SendAsync(HttpMethod.Get, "/shelly", null, call)).Body;
        return description.At("type").Text() is not null && description.At("gen").Number() is null;
    }

    /// <summary>A request that gets 401 or 429 was not carried out, so a command may be repeated, too.</summary>
    private async Task<JsonAnswer> SendAsync(string path, DeviceCall call)
    {
        await call.GiveWayAsync();
        if (Pause.Lasts) throw FenceDeviceException.LoginRefused($"it has refused the password, {Pause.Note}");
        var (wasChallenged, wasThrottled) = (false, false);
        while (true)
        {
            var answer = await _endpoint.SendAsync(HttpMethod.Get, path, null, call, headers => _login?.Sign(headers, path));
            if (answer.Status == HttpStatusCode.Unauthorized && _login?.Take(answer.Headers) == true && !wasChallenged)
            {
                wasChallenged = true;
                continue;
            }
            if (answer.IsSuccess) Pause.NoteSuccess();
            else if (answer.Status == HttpStatusCode.Unauthorized) Pause.NoteRefusal();
            if (answer.Status != HttpStatusCode.TooManyRequests) return answer;
            // A Shelly also answers 429 to a nonce that it has dropped, however often that is sent.
            _login?.Forget();
            if (wasThrottled) return answer;
            (wasChallenged, wasThrottled) = (false, true);
            await call.PauseAsync(Throttle);
        }
    }
}

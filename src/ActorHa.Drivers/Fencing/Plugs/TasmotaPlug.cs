using System.Globalization;
using System.Net;
using System.Text.Json;
using ActorHa.Drivers.Fencing.Http;
using ActorHa.Ports;

namespace ActorHa.Drivers.Fencing.Plugs;

/// <summary>A relay of a device with the Tasmota firmware, by its commands over HTTP.</summary>
public sealed class TasmotaPlug : SmartPlug
{
    private const int MaxRelays = 32, Rules = 3;

    private readonly JsonEndpoint _endpoint;
    private readonly string _login;
    private readonly int _relay;

    /// <summary>The device's configurable texts for off and on, which it uses for the relay and for its settings.</summary>
    private (string Off, string On) _words = ("OFF", "ON");

    /// <exception cref="FormatException">An option is missing or wrong.</exception>
    public TasmotaPlug(IReadOnlyDictionary<string, string> options, string? password, string plug, TimeProvider? time = null)
        : base(options, password, time)
    {
        // Power0 would switch all relays.
        _relay = int.Parse(plug) is >= 1 and <= MaxRelays and var relay ? relay : throw new FormatException($"there is no relay {plug}");
        _login = password is null ? "" : $"user=admin&password={Uri.EscapeDataString(password)}&";
        _endpoint = new(Address, options);
    }

    /// <inheritdoc/>
    public override string Name => $"tasmota {Address.Host} relay {_relay}";

    private protected override async Task<PlugStatus> StatusAsync(DeviceCall call)
    {
        var status = await CallAsync("Status 0", call);
        var relays = status.At("StatusSTS");
        // A device with one relay leaves its number out.
        var state = relays.At($"POWER{_relay}").Text() ?? (_relay == 1 ? relays.At("POWER").Text() : null);
        // Read the texts again before reporting off, because the owner may have changed them.
        if (state != _words.On) await ReadWordsAsync(call);
        var power = status.At("StatusSNS", "ENERGY", "Power");
        var watts = power.ValueKind == JsonValueKind.Array ? power.Items().ElementAtOrDefault(_relay - 1).Number() : power.Number();
        if (IsOn(state) == false && IsMetering && !MeasuresWhileOff(status)) watts = null;
        return new(status.At("StatusNET", "Mac").Text(), IsOn(state), watts) { Answer = status };
    }

    private protected override async Task<SwitchAnswer> SetAsync(bool on, DeviceCall call)
    {
        var answer = await CallAsync($"Power{_relay} {(on ? 1 : 0)}", call);
        // Tasmota answers with the relay's state, even if a lock has prevented the change.
        var state = answer.At($"POWER{_relay}").Text() ?? answer.At("POWER").Text();
        if (IsOn(state) is not { } isOn) return new(SwitchResult.Unanswered, $"{Name}: its answer has no state");
        return isOn == on
            ? new(SwitchResult.Answered, $"{Name}: switched")
            : new(SwitchResult.Refused, $"{Name}: it stays {(isOn ? "on" : "off")}");
    }

    private protected override async IAsyncEnumerable<HarmfulPlugSetting> BadSettingsAsync(PlugStatus status, DeviceCall call)
    {
        await ReadWordsAsync(call);
        if (_words.Off == _words.On)
        {
            yield return new("it has the same word for off and on: run Backlog StateText1 OFF; StateText2 ON");
            yield break;
        }
        foreach (var harmful in BadSettingsIn(status.Answer)) yield return harmful;
        var pulse = (await CallAsync($"PulseTime{_relay}", call)).At($"PulseTime{_relay}");
        if ((pulse.At("Set").Number() ?? pulse.Number()) > 0) yield return new($"a timer would switch the host: run PulseTime{_relay} 0");
        // A firmware without one of these answers that the command is unknown.
        foreach (var setting in Enumerable.Range(1, Rules).Select(rule => $"Rule{rule}").Append("Timers"))
        {
            var answer = await CallAsync(setting, call);
            var value = answer.At(setting).At("State").Text() ?? answer.At(setting).Text();
            if (value is not null && value != _words.Off) yield return new($"{setting} could block or undo a power-off: run {setting} 0");
        }
    }

    private protected override ValueTask CloseAsync()
    {
        _endpoint.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>Whether SetOption21 is on. Without it, the firmware reports 0 W whenever it considers the relay off.</summary>
    private static bool MeasuresWhileOff(JsonElement status) => IsOptionOn(status, word: 0, bit: 21) == true;

    /// <summary>Whether SetOption65 is off, as it is at delivery. A firmware that does not report it has no such reset.</summary>
    private static bool ResetsAfterPowerCuts(JsonElement status) => IsOptionOn(status, word: 2, bit: 15) == false;

    /// <summary>The status lists the options as hexadecimal words: SetOption0 to 31 are word 0, and 50 to 81 are word 2.</summary>
    private static bool? IsOptionOn(JsonElement status, int word, int bit)
    {
        var digits = status.At("StatusLOG", "SetOption").Items().ElementAtOrDefault(word).Text();
        if (!uint.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var options)) return null;
        return ((options >> bit) & 1) == 1;
    }

    private IEnumerable<HarmfulPlugSetting> BadSettingsIn(JsonElement status)
    {
        var start = status.At("Status", "PowerOnState").Number();
        if (start == 0) yield return new("it stays off after a power failure: run PowerOnState 3", PlugSettingHarm.LeavesHostOff);
        else if (start != 3) yield return new("it may switch on by itself, or refuse to switch off: run PowerOnState 3");
        if (status.At("Status", "SaveState").Number() == 0)
            yield return new("it does not restore its relay after a power failure: run SetOption0 1", PlugSettingHarm.LeavesHostOff);
        if (status.At("Status", "SaveData").Number() == 0)
            yield return new("it does not save its relay's state: run SaveData 1", PlugSettingHarm.LeavesHostOff);
        if (ResetsAfterPowerCuts(status))
            yield return new("seven short power cuts would erase its settings: run SetOption65 1", PlugSettingHarm.RestartsPlug);
        if (IsMetering && !MeasuresWhileOff(status)) yield return new("it does not measure while the relay is off: run SetOption21 1");
        if (IsLocked(status)) yield return new($"a lock would block a power-off: run PowerLock{_relay} 0");
    }

    /// <summary>The status has one digit for each relay, and the first relay's is the last. Before 14.0 there are no locks.</summary>
    private bool IsLocked(JsonElement status) => status.At("Status", "PowerLock").Text()?.ElementAtOrDefault(^_relay) == '1';

    private bool? IsOn(string? word) => (word == _words.Off) == (word == _words.On) ? null : word == _words.On;

    /// <summary>Without a number, newer versions answer with all words, and older ones with the first.</summary>
    private async Task ReadWordsAsync(DeviceCall call)
    {
        var all = await CallAsync("StateText", call);
        var on = all.At("StateText2").Text() ?? (await CallAsync("StateText2", call)).At("StateText2").Text();
        _words = (all.At("StateText1").Text() ?? "OFF", on ?? "ON");
    }

    private async Task<JsonElement> CallAsync(string command, DeviceCall call)
    {
        await call.GiveWayAsync();
        // The firmware answers only if the referrer is its own address.
        var answer = await _endpoint.SendAsync(
            HttpMethod.Get, $"/cm?{_login}cmnd={Uri.EscapeDataString(command)}", null, call, headers => headers.Referrer = Address);
        // Older versions refuse a password with the status 200.
        if (answer.Status == HttpStatusCode.Unauthorized || answer.Body.At("WARNING").Text() is not null)
            throw FenceDeviceException.LoginRefused("it refuses the password");
        if (answer is { IsSuccess: true, Body.ValueKind: JsonValueKind.Object }) return answer.Body;
        throw new FenceDeviceException($"{command} fails: HTTP {(int)answer.Status} without a JSON object");
    }
}

using System.Text.Json.Nodes;
using ActorHa.Lab.Chassis;
using Microsoft.AspNetCore.Http;

namespace ActorHa.Lab.Devices;

/// <summary>
/// A Tasmota plug. Each answer names the function of the firmware 16.1 that it follows. Fields that no driver reads are left out.
/// </summary>
public sealed class TasmotaSimulator(IBlade blade, ChassisFaults faults) : PlugSimulator(blade, faults)
{
    /// <summary>Its settings as JSON, by their commands. They start as ActorHa's manual sets them.</summary>
    public Dictionary<string, string> Settings { get; } = new()
    {
        // These are read from the status.
        ["PowerOnState"] = "3",
        ["SaveData"] = "1",
        ["SetOption0"] = "\"ON\"",
        ["SetOption21"] = "\"ON\"",
        ["SetOption65"] = "\"ON\"",
        // CmndPowerLock: one digit for each relay, with the first relay's last. So further digits make it a strip.
        ["PowerLock"] = "\"0\"",
        // CmndPulsetime
        ["PulseTime1"] = """{ "Set": 0, "Remaining": 0 }""",
        // CmndRule
        ["Rule1"] = """{ "State": "OFF", "Rules": "" }""",
        ["Rule2"] = """{ "State": "OFF", "Rules": "" }""",
        ["Rule3"] = """{ "State": "OFF", "Rules": "" }""",
        // CmndTimers
        ["Timers"] = "\"OFF\"",
    };

    /// <summary>StateText1 and StateText2, which it uses for the relay and for its settings.</summary>
    public (string Off, string On) Words { get; set; } = ("OFF", "ON");

    /// <summary>The load of other outlets. <c>EnergyFmt</c> prints one number where a strip has one meter.</summary>
    public int OtherWatts { get; set; }

    private string Locks => Settings["PowerLock"].Trim('"');

    /// <summary><c>GetPowerDevice</c> leaves the number out if there is only one relay.</summary>
    private JsonObject RelayState => new() { [Locks.Length > 1 ? "POWER1" : "POWER"] = IsOn ? Words.On : Words.Off };

    /// <summary><c>HandleHttpCommand</c>. <c>HttpCheckReferer</c> comes first, and sends no answer if it refuses.</summary>
    protected override Task<JsonNode?> AnswerAsync(HttpContext context)
    {
        var (request, query) = (context.Request, context.Request.Query);
        if (request.GetTypedHeaders().Referer?.Host != $"{context.Connection.LocalIpAddress}")
        {
            context.Abort();
            return Task.FromResult<JsonNode?>(null);
        }
        var isAuthorised = query["user"] == "admin" && query["password"] == Password;
        var refusal = new JsonObject { ["WARNING"] = "Need user and password" };
        return Task.FromResult(isAuthorised ? Answer(query["cmnd"].ToString()) : Status(context, 401, refusal));
    }

    private JsonObject Answer(string command) => command switch
    {
        "Status 0" => WholeStatus(),
        "Power1 0" or "Power1 1" => Switch(on: command == "Power1 1"),
        // CmndPowerLock answers for all relays, and without the number.
        "PowerLock1" => new() { ["PowerLock"] = Locks },
        // CmndStateText
        "StateText" => new() { ["StateText1"] = Words.Off, ["StateText2"] = Words.On },
        _ when Settings.TryGetValue(command, out var value) => new() { [command] = JsonNode.Parse(InWords(value)) },
        // CommandHandler
        _ => new() { ["Command"] = "Unknown", ["Input"] = command },
    };

    /// <summary><c>ExecuteCommandPower</c> only shows a locked relay's state, and <c>SetDevicePower</c> obeys PowerOnState 4.</summary>
    private JsonObject Switch(bool on)
    {
        if (Locks.EndsWith('0') && Settings["PowerOnState"] != "4") Set(on);
        return RelayState;
    }

    /// <summary>
    /// <c>CmndStatus</c>, with the options' bits as in <c>tasmota_types.h</c>. Without SetOption21, <c>Energy200ms</c> has the meter report
    /// 0 W while the relay is believed to be off.
    /// </summary>
    private JsonObject WholeStatus()
    {
        var isMeasuring = IsOn || Option(21) == 1;
        JsonArray options = [$"{Option(0) | (Option(21) << 21):X8}", "00", $"{Option(65) << 15:X8}"];
        return new()
        {
            ["Status"] = new JsonObject
            {
                ["PowerLock"] = Locks,
                ["PowerOnState"] = JsonNode.Parse(Settings["PowerOnState"]),
                ["SaveData"] = JsonNode.Parse(Settings["SaveData"]),
                ["SaveState"] = Option(0),
            },
            ["StatusLOG"] = new JsonObject { ["SetOption"] = options },
            ["StatusNET"] = new JsonObject { ["Mac"] = MacOf(Blade.Slot) },
            ["StatusSNS"] = new JsonObject { ["ENERGY"] = new JsonObject { ["Power"] = isMeasuring ? (int)Watts + OtherWatts : 0 } },
            ["StatusSTS"] = RelayState,
        };
    }

    private int Option(int number) => Settings[$"SetOption{number}"] == "\"ON\"" ? 1 : 0;

    private string InWords(string json) =>
        json.Contains("\"ON\"") ? json.Replace("\"ON\"", $"\"{Words.On}\"") : json.Replace("\"OFF\"", $"\"{Words.Off}\"");
}

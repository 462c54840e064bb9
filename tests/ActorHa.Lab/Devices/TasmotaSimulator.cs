using System.Text.Json.Nodes;
using ActorHa.Lab.Chassis;
using Microsoft.AspNetCore.Http;

namespace ActorHa.Lab.Devices;

/// <summary>
/// A Tasmota plug, after the pages Commands and JSON Status Responses of Tasmota's documentation. Without SetOption21 it reports 0 W while
/// it believes its relay to be off, as the firmware's energy driver does. The settings in its status follow the firmware's
/// <c>CmndStatus</c>, and the bits of the options its types <c>SOBitfield</c> and <c>SOBitfield3</c>.
/// </summary>
public sealed class TasmotaSimulator(IBlade blade, ChassisFaults faults) : PlugSimulator(blade, faults)
{
    /// <summary>Its settings as JSON, by their commands. They start as ActorHa's manual sets them.</summary>
    public Dictionary<string, string> Settings { get; } = new()
    {
        ["PowerOnState"] = "3",
        ["SaveData"] = "1",
        ["SetOption0"] = "\"ON\"",
        ["SetOption21"] = "\"ON\"",
        ["SetOption65"] = "\"ON\"",
        ["PulseTime1"] = """{ "Set": 0, "Remaining": 0 }""",
        ["Rule1"] = """{ "State": "OFF", "Rules": "" }""",
        ["Timers"] = "\"OFF\"",
        ["PowerLock1"] = "\"OFF\"",
    };

    /// <summary>StateText1 and StateText2, which it uses for the relay and for its settings.</summary>
    public (string Off, string On) Words { get; set; } = ("OFF", "ON");

    /// <summary>The load of other outlets. Tasmota's energy driver reports one number where a strip has one meter.</summary>
    public int OtherWatts { get; set; }

    private string State => IsOn ? Words.On : Words.Off;

    /// <inheritdoc/>
    protected override Task<JsonNode?> AnswerAsync(HttpContext context) => Task.FromResult<JsonNode?>(Answer(context.Request.Query));

    private JsonObject Answer(IQueryCollection query)
    {
        if (query["user"] != "admin" || query["password"] != Password) return new() { ["WARNING"] = "Need user and password" };
        var command = query["cmnd"].ToString();
        if (Settings.TryGetValue(command, out var value)) return new() { [command] = JsonNode.Parse(InWords(value)) };
        if (command == "StateText") return new() { ["StateText1"] = Words.Off, ["StateText2"] = Words.On };
        if (command == "Status 0")
        {
            var isMeasuring = IsOn || Option(21) == 1;
            JsonArray options = [$"{Option(0) | (Option(21) << 21):X8}", "00", $"{Option(65) << 15:X8}"];
            return new()
            {
                ["Status"] = new JsonObject
                {
                    ["PowerOnState"] = JsonNode.Parse(Settings["PowerOnState"]),
                    ["SaveData"] = JsonNode.Parse(Settings["SaveData"]),
                    ["SaveState"] = Option(0),
                },
                ["StatusLOG"] = new JsonObject { ["SetOption"] = options },
                ["StatusNET"] = new JsonObject { ["Mac"] = MacOf(Blade.Slot) },
                ["StatusSNS"] = new JsonObject { ["ENERGY"] = new JsonObject { ["Power"] = isMeasuring ? (int)Watts + OtherWatts : 0 } },
                ["StatusSTS"] = new JsonObject { ["POWER"] = State },
            };
        }
        if (command is not ("Power1 0" or "Power1 1")) return new() { ["Command"] = "Unknown" };
        if (Settings["PowerLock1"] == "\"OFF\"" && Settings["PowerOnState"] != "4") Set(command == "Power1 1");
        return new() { ["POWER"] = State };
    }

    private int Option(int number) => Settings[$"SetOption{number}"] == "\"ON\"" ? 1 : 0;

    private string InWords(string json) =>
        json.Contains("\"ON\"") ? json.Replace("\"ON\"", $"\"{Words.On}\"") : json.Replace("\"OFF\"", $"\"{Words.Off}\"");
}

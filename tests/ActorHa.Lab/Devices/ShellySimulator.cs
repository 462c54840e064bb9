using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ActorHa.Lab.Chassis;
using Microsoft.AspNetCore.Http;

namespace ActorHa.Lab.Devices;

/// <summary>
/// A Shelly plug, after Shelly's API documentation for generation 2: the services Shelly, Schedule and Script, the component Switch, and
/// digest authentication with SHA-256 (RFC 7616) for the user admin.
/// </summary>
public sealed partial class ShellySimulator(IBlade blade, ChassisFaults faults) : PlugSimulator(blade, faults)
{
    private const string Realm = "shellyplugs";

    private static readonly TimeSpan Throttle = TimeSpan.FromSeconds(2);

    private Stopwatch? _throttled;

    /// <summary>The nonces that it has given out, each with the highest count that was used with it.</summary>
    public Dictionary<string, int> Nonces { get; } = [];

    /// <summary>With so many nonces it answers 429 for two seconds, and then drops the least used one.</summary>
    public int MostNonces { get; set; } = int.MaxValue;

    /// <summary>It has no RPC, as Shelly's API documentation for generation 1 describes it.</summary>
    public bool IsFirstGeneration { get; set; }

    /// <summary>The answers to the methods that only read settings.</summary>
    public Dictionary<string, string> Settings { get; } = new()
    {
        ["Switch.GetConfig"] = """{ "id": 0, "initial_state": "restore_last", "auto_on": false, "auto_off": false }""",
        ["Schedule.List"] = """{ "jobs": [ { "id": 1, "enable": false, "calls": [ { "method": "Shelly.Update" } ] } ] }""",
        ["Script.List"] = """{ "scripts": [] }""",
    };

    /// <inheritdoc/>
    protected override Task<JsonNode?> AnswerAsync(HttpContext context) => Task.FromResult(Answer(context));

    private static string Hash(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    [GeneratedRegex("""(\w+)="?([^",]*)""")]
    private static partial Regex Field();

    private JsonNode? Answer(HttpContext context)
    {
        var request = context.Request;
        if (request.Path == "/shelly") return IsFirstGeneration ? new JsonObject { ["type"] = "SHPLG-S" } : new JsonObject { ["gen"] = 2 };
        if (IsFirstGeneration) return Status(context, 404);
        if (!IsAuthorised(request)) return Challenge(context);
        var method = request.Path.Value!["/rpc/".Length..];
        if (method.StartsWith("Switch.", StringComparison.Ordinal) && request.Query["id"] != "0")
            return Status(context, 500, new JsonObject { ["code"] = -105, ["message"] = "Argument 'id' not found" });
        if (Settings.TryGetValue(method, out var settings)) return JsonNode.Parse(settings);
        if (method == "Shelly.GetStatus")
        {
            return new JsonObject
            {
                ["sys"] = new JsonObject { ["mac"] = MacOf(Blade.Slot).Replace(":", "") },
                ["switch:0"] = new JsonObject { ["id"] = 0, ["output"] = IsOn, ["apower"] = Watts },
            };
        }
        if (method != "Switch.Set") return Status(context, 404, new JsonObject { ["code"] = 404, ["message"] = "No handler" });
        var was = IsOn;
        Set(request.Query["on"] == "true");
        return new JsonObject { ["was_on"] = was };
    }

    private JsonNode? Challenge(HttpContext context)
    {
        if (Nonces.Count >= MostNonces)
        {
            if ((_throttled ??= Stopwatch.StartNew()).Elapsed < Throttle) return Status(context, 429, new JsonObject { ["code"] = 429 });
            _throttled = null;
            Nonces.Remove(Nonces.MinBy(nonce => nonce.Value).Key);
        }
        var made = Convert.ToBase64String(RandomNumberGenerator.GetBytes(16));
        Nonces[made] = 0;
        context.Response.Headers.WWWAuthenticate = $"Digest qop=\"auth\", realm=\"{Realm}\", nonce=\"{made}\", algorithm=SHA-256";
        return Status(context, 401);
    }

    private bool IsAuthorised(HttpRequest request)
    {
        var fields = Field().Matches(request.Headers.Authorization.ToString()).ToLookup(m => m.Groups[1].Value, m => m.Groups[2].Value);
        string Of(string name) => fields[name].FirstOrDefault() ?? "";
        var (secret, target) = (Hash($"admin:{Realm}:{Password}"), Hash($"{request.Method}:{request.Path}{request.QueryString}"));
        if (Of("response") != Hash($"{secret}:{Of("nonce")}:{Of("nc")}:{Of("cnonce")}:auth:{target}")) return false;
        var count = Convert.ToInt32(Of("nc"), 16);
        if (!Nonces.TryGetValue(Of("nonce"), out var used) || count <= used) return false;
        Nonces[Of("nonce")] = count;
        return true;
    }
}

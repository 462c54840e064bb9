using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ActorHa.Lab.Chassis;
using Microsoft.AspNetCore.Http;

namespace ActorHa.Lab.Devices;

/// <summary>
/// A Shelly plug. Its firmware is not public, so each answer names a page of Shelly's API documentation, or a part of Home Assistant's
/// aioshelly. "The recording" is that library's fixture of a Plus Plug S with firmware 1.1.0.
/// </summary>
public sealed partial class ShellySimulator(IBlade blade, ChassisFaults faults) : PlugSimulator(blade, faults)
{
    private static readonly TimeSpan Throttle = TimeSpan.FromSeconds(2);

    private Stopwatch? _throttled;

    /// <summary>The nonces that it has given out, each with the highest count that was used with it.</summary>
    public Dictionary<string, int> Nonces { get; } = [];

    /// <summary>With so many nonces it answers 429 for two seconds, and then drops the least used one.</summary>
    public int MostNonces { get; set; } = int.MaxValue;

    /// <summary>It has no RPC, and describes itself as in aioshelly's fixture of a Plug S of generation 1.</summary>
    public bool IsFirstGeneration { get; set; }

    /// <summary>The answers to the methods that only read settings.</summary>
    public Dictionary<string, string> Settings { get; } = new()
    {
        // The recording.
        ["Switch.GetConfig"] = """{ "id": 0, "initial_state": "restore_last", "auto_on": false, "auto_off": false }""",
        // No recording of this answer was found.
        ["Schedule.List"] = """{ "jobs": [ { "id": 1, "enable": false, "calls": [ { "method": "Shelly.Update" } ] } ] }""",
        // aioshelly's ShellyScript.
        ["Script.List"] = """{ "scripts": [] }""",
    };

    private string Mac => MacOf(Blade.Slot).Replace(":", "");

    /// <summary>The device's ID, as in the page Authentication.</summary>
    private string Realm => $"shellyplusplugs-{Mac.ToLowerInvariant()}";

    /// <inheritdoc/>
    protected override Task<JsonNode?> AnswerAsync(HttpContext context) => Task.FromResult(Answer(context));

    private static string Hash(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    [GeneratedRegex("""(\w+)="?([^",]*)""")]
    private static partial Regex Field();

    private JsonNode? Answer(HttpContext context)
    {
        var request = context.Request;
        if (request.Path == "/shelly") return Description();
        if (IsFirstGeneration) return Status(context, 404);
        if (!IsAuthorised(request)) return Challenge(context);
        var method = request.Path.Value!["/rpc/".Length..];
        // aioshelly quotes the codes -105 and 404. No recording of their HTTP statuses was found.
        if (method.StartsWith("Switch.", StringComparison.Ordinal) && request.Query["id"] != "0")
            return Status(context, 500, new JsonObject { ["code"] = -105, ["message"] = "Argument 'id' not found" });
        if (Settings.TryGetValue(method, out var settings)) return JsonNode.Parse(settings);
        // The recording.
        if (method == "Shelly.GetStatus")
        {
            return new JsonObject
            {
                ["sys"] = new JsonObject { ["mac"] = Mac },
                ["switch:0"] = new JsonObject { ["id"] = 0, ["output"] = IsOn, ["apower"] = Watts },
            };
        }
        if (method != "Switch.Set") return Status(context, 404, new JsonObject { ["code"] = 404, ["message"] = "No handler" });
        // The page Switch.
        var was = IsOn;
        Set(request.Query["on"] == "true");
        return new JsonObject { ["was_on"] = was };
    }

    /// <summary>The recording. This needs no login.</summary>
    private JsonObject Description() =>
        IsFirstGeneration ? new() { ["type"] = "SHPLG-S", ["mac"] = Mac } : new() { ["gen"] = 2, ["id"] = Realm, ["mac"] = Mac };

    /// <summary>The page Authentication, and RFC 7616. aioshelly's <c>WsRPC</c> also expects 429 from firmware 2.0.</summary>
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

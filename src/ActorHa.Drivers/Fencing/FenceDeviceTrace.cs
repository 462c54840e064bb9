using System.Text;
using ActorHa.Drivers.Fencing.FenceAgent;
using ActorHa.Ports.Api;
using ActorHa.Snmp;

namespace ActorHa.Drivers.Fencing;

/// <summary>Collects what devices answer to one caller. Outside <see cref="OfAsync"/> it keeps nothing.</summary>
internal static class FenceDeviceTrace
{
    private const string Hidden = "***", Token = "X-Auth-Token";

    private static readonly AsyncLocal<List<DeviceExchangeDto>?> Current = new();

    public static async Task<(T Result, List<DeviceExchangeDto> Exchanges)> OfAsync<T>(Func<Task<T>> ask)
    {
        var exchanges = Current.Value = [];
        return (await ask(), exchanges);
    }

    /// <summary>The name of a request. Tasmota takes its password in the query.</summary>
    public static string Question(string method, string pathAndQuery)
    {
        var parts = pathAndQuery.Split('?', 2);
        var query = parts.Skip(1).SelectMany(all => all.Split('&')).Where(field => field.Split('=')[0] is not ("user" or "password"));
        return $"{method} {parts[0]}?{string.Join('&', query)}".TrimEnd('?');
    }

    public static void Http(HttpMethod method, Uri target, HttpResponseMessage answer, byte[] body)
    {
        if (Current.Value is not { } exchanges) return;
        var question = Question(method.Method, target.PathAndQuery);
        // A session's address and body may repeat its token.
        if (answer.Headers.Contains(Token))
        {
            exchanges.Add(new(question, (int)answer.StatusCode, "", new Dictionary<string, string> { [Token] = Hidden }));
            return;
        }
        var headers = answer.Headers.Where(header => header.Key is "Location" or "WWW-Authenticate")
            .ToDictionary(header => header.Key, header => string.Join(", ", header.Value));
        exchanges.Add(new(question, (int)answer.StatusCode, Encoding.UTF8.GetString(body), headers.Count > 0 ? headers : null));
    }

    public static FenceProgramRun Agent(string action, FenceProgramRun run)
    {
        var errors = run.Errors.Length > 0 ? new Dictionary<string, string> { ["stderr"] = run.Errors } : null;
        if (run.End == FenceProgramOutcome.Exited) Current.Value?.Add(new(action, run.ExitCode, run.Output, errors));
        return run;
    }

    public static void Snmp(IEnumerable<VarBind> binds) => Current.Value?.AddRange(binds.Select(bind => new DeviceExchangeDto(
        $"{bind.Name}",
        0,
        bind.Value switch
        {
            SnmpValue.Integer(var number) => $"Integer {number}",
            SnmpValue.Octets(var bytes) => $"Octets {Convert.ToHexStringLower(bytes.Span)}",
            var other => other.GetType().Name,
        })));
}

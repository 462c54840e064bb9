using System.Text.Encodings.Web;
using System.Text.Json;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Commands;

/// <summary><c>actorha fence probe</c>: what a host's fence devices answer this member, and what the drivers make of it.</summary>
internal static class FenceProbeCommand
{
    private const int MaxShown = 300;

    /// <summary>A fence agent is run four times, for up to 30 s each.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    private static readonly JsonSerializerOptions Readable =
        new(ApiContract.Json) { WriteIndented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Lets the agent probe a host's devices. Slow ones need much longer than the usual timeout of a request.</summary>
    public static Task<FenceProbeDto> AskAsync(CommandContext call, string host) =>
        new AgentClient(call.Agent.Socket, Timeout) { StartWait = call.Agent.StartWait }
            .GetAsync<FenceProbeDto>($"{ApiContract.FenceProbe}?host={Uri.EscapeDataString(host)}", call.Cancel);

    public static async Task<int> RunAsync(CommandContext call, string host, string? file)
    {
        var probe = await AskAsync(call, host);
        void Say(string line) => call.Terminal.Out.WriteLine(Terminal.Plain(line));
        if (probe.Plugs.Count == 0) Say($"{probe.Host} has no fence device");
        foreach (var plug in probe.Plugs)
        {
            Say($"{plug.Device} ({plug.Driver}), plug {plug.Plug}");
            foreach (var step in plug.Steps)
            {
                foreach (var exchange in step.Exchanges) Say($"    {exchange.Question}: {Answer(exchange)}");
                Say($"  {step.Name}: {step.Result}, after {step.Milliseconds} ms: {step.Detail}");
            }
        }

        if (file is not null)
        {
            await File.WriteAllTextAsync(file, JsonSerializer.Serialize(probe, Readable) + "\n", call.Cancel);
            Say($"{file} has the whole answers. It has no passwords, but addresses and serials: read it before you share it.");
        }

        var isReady = probe.Plugs.Count > 0 && probe.Plugs.All(plug => plug.Steps[0].Result == ProbeStepDto.Ready);
        return isReady ? ExitCodes.Ok : ExitCodes.NeedsAttention;
    }

    private static string Answer(DeviceExchangeDto exchange)
    {
        var headers = exchange.Headers?.Select(header => $"{header.Key}: {header.Value}") ?? [];
        var text = string.Join(' ', [exchange.Status == 0 ? "" : $"{exchange.Status}", .. headers, exchange.Answer]);
        return PlainText.Short(string.Join(' ', text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)), MaxShown);
    }
}

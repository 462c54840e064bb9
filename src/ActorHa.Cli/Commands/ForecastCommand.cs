using System.CommandLine;
using System.Text.Json;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Commands;

/// <summary><c>actorha forecast</c>.</summary>
internal static class ForecastCommand
{
    private static readonly JsonSerializerOptions Indented = new(ApiContract.Json) { WriteIndented = true };

    public static Command Make(Action<Command, Func<CommandContext, ParseResult, Task<int>>> act)
    {
        var host = new Argument<string?>("HOST") { Description = "Only this host", Arity = ArgumentArity.ZeroOrOne };
        var json = new Option<bool>("--json") { Description = "Print JSON" };
        const string description = "Show what would run where if a host died now; exits with code 4 if a VM would stay down";
        var command = new Command("forecast", description) { host, json };
        act(command, (call, parsed) => RunAsync(call, parsed.GetValue(host), parsed.GetValue(json)));
        return command;
    }

    private static async Task<int> RunAsync(CommandContext call, string? host, bool json)
    {
        var forecast = await call.Agent.GetAsync<ForecastDto>(ApiContract.Forecast, call.Cancel);
        if (host is not null)
        {
            var running = string.Join(", ", forecast.Hosts.Select(h => h.Host).DefaultIfEmpty("none"));
            forecast = forecast with { Hosts = [.. forecast.Hosts.Where(h => h.Host == host)] };
            if (forecast.Hosts.Count == 0)
                throw new BadRequestException(Terminal.Plain($"{host} is not one of the running hosts: {running}"));
        }

        if (json) await call.Terminal.Out.WriteLineAsync(JsonSerializer.Serialize(forecast, Indented));
        else foreach (var line in Lines(forecast)) await call.Terminal.Out.WriteLineAsync(Terminal.Plain(line));
        return forecast.Complete ? ExitCodes.Ok : ExitCodes.NeedsAttention;
    }

    private static IEnumerable<string> Lines(ForecastDto forecast)
    {
        if (forecast.Hosts.Count == 0) yield return "No host has joined yet: see actorha status.";
        if (forecast.Observing) yield return "OBSERVE MODE: nothing would be done. After actorha protect, this would happen:";
        foreach (var host in forecast.Hosts)
        {
            yield return $"If {host.Host} died now, {host.Summary}.";
            var width = host.Vms.Select(vm => vm.Vm.Length).DefaultIfEmpty().Max();
            foreach (var (index, vm) in host.Vms.Index())
                yield return $"  {(vm.Target is null ? "-" : $"{index + 1}."),4} {vm.Vm.PadRight(width)}  {Outcome(vm)}";
            if (host.Caveat is { } caveat) yield return $"  Note: {caveat}.";
            if (host.PulledCordSeconds is { } cord) yield return $"  Note: after a pulled cord, its VMs wait {cord} s for its watchdog.";
        }

        if (forecast.Hosts.Any(host => host.Vms.Any(vm => vm.Target is not null))) yield return forecast.Basis;
    }

    private static string Outcome(VmForecastDto vm)
    {
        var outcome = vm.Target is null ? "stays down" : $"runs on {vm.Target} after {vm.Seconds:0.0} s";
        var fix = vm.Fix is null ? "" : $" (fix: {vm.Fix})";
        return vm.Reason.Length == 0 ? outcome : $"{outcome}: {vm.Reason}{fix}";
    }
}

using System.Text.Json;
using ActorHa.Cli.Views;
using ActorHa.Hooks;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Commands;

/// <summary>Which hosts' hypervisors ask before they start a VM, and whether the list that they look at is fresh.</summary>
internal static class HookStatusCommand
{
    private static readonly JsonSerializerOptions Indented = new(ApiContract.Json) { WriteIndented = true };

    public static async Task<int> RunAsync(CommandContext call, bool json)
    {
        try
        {
            var (status, site) = await MemberReportQuery.WithStatusAsync(call);
            var hosts = status.Members.Where(m => m.Role == "host").Select(m => m.Name).ToList();
            var reports = hosts
                .Select(h => site?.Members.FirstOrDefault(m => m.Name == h) ?? new MemberWordDto(h, "", "no answer")).ToList();
            await PrintAsync(call, reports, json);
            return reports.Count > 0 && reports.TrueForAll(IsHealthy) ? ExitCodes.Ok : ExitCodes.NeedsAttention;
        }
        catch (NoAnswerException e)
        {
            // Without an agent, this host's hook files can still be inspected.
            await PrintAsync(call, [Here(call)], json);
            await call.Terminal.Error.WriteLineAsync($"actorha: {e.Message}");
            return ExitCodes.NoAnswer;
        }
    }

    private static async Task PrintAsync(CommandContext call, IReadOnlyList<MemberWordDto> reports, bool json)
    {
        if (!json)
        {
            HookView.Print(call.Terminal, reports);
            return;
        }

        var hooks = reports.ToDictionary(w => w.Name, w => w.Word?.Hooks);
        await call.Terminal.Out.WriteLineAsync(JsonSerializer.Serialize(hooks, Indented));
    }

    private static bool IsHealthy(MemberWordDto host) =>
        host.Word?.Hooks is { Stale: null } hooks && hooks.Hypervisors.All(h => h.On || h.Vms == 0);

    private static MemberWordDto Here(CommandContext call)
    {
        var found = AllHooks.Of(call.Terminal.Host).Where(h => h.IsHere).Select(h => h.Look(null));
        var hypervisors = found.Select(h => new HookDto(h.Driver, h.IsInstalled, h.IsOn, h.Vms, h.Detail)).ToList();
        var hooks = new HooksDto("", "", "the agent does not answer", hypervisors);
        return new MemberWordDto("this host", "", "", new OwnWordDto("", 0, [], [], null, null, [], hooks));
    }
}

using System.CommandLine;
using ActorHa.Hooks;
using ActorHa.Ports;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Commands;

/// <summary><c>actorha hook</c> installs and disables the hooks with which this host's hypervisors ask before they start a VM.</summary>
internal static class HookCommands
{
    /// <summary>Defines the command.</summary>
    /// <param name="act">Sets a command's action.</param>
    public static Command Make(Action<Command, Func<CommandContext, ParseResult, Task<int>>> act)
    {
        var (asking, silent) = (Driver(), Driver());
        var json = new Option<bool>("--json") { Description = "Print JSON" };
        var on = new Command("on", "Install the hooks on this host") { asking };
        var off = new Command("off", "Disable the hooks on this host (needs no agent or quorum)") { silent };
        var status = new Command("status", "Show the hooks of all hosts; exits with code 4 if one is not active") { json };
        act(on, (call, parsed) => OnAsync(call, parsed.GetValue(asking)));
        act(off, (call, parsed) => OffAsync(call, parsed.GetValue(silent)));
        act(status, (call, parsed) => HookStatusCommand.RunAsync(call, parsed.GetValue(json)));
        return new("hook", "Have the hypervisors ask the cluster before they start a managed VM")
        {
            on, off, status, FencePeer(act), Request(act),
        };
    }

    /// <summary>Defines the command that the hook script calls. A libvirt domain comes on standard input.</summary>
    private static Command Request(Action<Command, Func<CommandContext, ParseResult, Task<int>>> act)
    {
        var (vm, driver, purpose) = (new Argument<string>("VM"), new Argument<string>("DRIVER"), new Argument<string>("PURPOSE"));
        var pid = new Argument<int>("PID");
        var request = new Command("request", "Ask whether a VM may start on this host") { vm, driver, purpose, pid };
        request.Hidden = true;
        act(request, async (call, parsed) =>
        {
            var definition = await call.Terminal.In.ReadToEndAsync(call.Cancel);
            var hook = new HookCall(parsed.GetRequiredValue(driver), parsed.GetRequiredValue(purpose), parsed.GetValue(pid), definition);
            return await call.SendAsync(ApiContract.HookRequest, new HookRequestCommand(parsed.GetRequiredValue(vm), hook));
        });
        return request;
    }

    /// <summary>Defines the command that ops/drbd-fence-peer calls.</summary>
    private static Command FencePeer(Action<Command, Func<CommandContext, ParseResult, Task<int>>> act)
    {
        var resource = new Argument<string>("RESOURCE");
        var ask = new Command("fence-peer", "Ask whether this host may write to a DRBD resource without its peer") { resource };
        ask.Hidden = true;
        act(ask, (call, parsed) => call.SendAsync(ApiContract.FencePeer, new FencePeerCommand(parsed.GetRequiredValue(resource))));
        return ask;
    }

    private static Option<string?> Driver()
    {
        var driver = new Option<string?>("--driver") { Description = "Only this hypervisor: libvirt or proxmox", HelpName = "NAME" };
        driver.AcceptOnlyFromAmong("libvirt", "proxmox");
        return driver;
    }

    public static async Task<int> OnAsync(CommandContext call, string? driver)
    {
        if (Chosen(call, driver) is not { Count: > 0 } hooks) return await RefuseAsync(call, driver);
        // The members' reports name the folders that the hook reads, and show which other hosts have a hook.
        var (status, site) = await MemberReportQuery.WithStatusAsync(call);
        var reports = site?.Members.ToDictionary(m => m.Name, m => m.Word?.Hooks) ?? [];
        if (reports.GetValueOrDefault(status.Member) is not { } own)
        {
            await call.Terminal.Error.WriteLineAsync($"refused: {Terminal.Plain(status.Member)} is not a host, so it has no hooks");
            return ExitCodes.Refused;
        }

        var hosts = status.Members.Where(m => m.Role == "host" && m.Name != status.Member).Select(m => m.Name).ToList();
        return await ReportAsync(call, hooks, hook =>
        {
            var settings = new HookSettings(hook.Driver, own.List, own.Permits, call.Agent.Socket, call.Terminal.Program);
            var others = hosts.ToDictionary(host => host, host => reports.GetValueOrDefault(host)?.Of(hook.Driver));
            if (others.Values.All(there => there is not null)) hook.MoveToLocalStorage(settings);
            var without = hosts.Where(host => others[host] is not { Installed: true } there || !hook.IsSameAs(there.Storage));
            return hook.On(settings, [.. without]);
        });
    }

    private static async Task<int> OffAsync(CommandContext call, string? driver) => Chosen(call, driver) is { Count: > 0 } hooks
        ? await ReportAsync(call, hooks, Decline)
        : await RefuseAsync(call, driver);

    private static HookReport Decline(IHook hook)
    {
        var report = hook.Off();
        hook.Decline();
        return report;
    }

    private static List<IHook> Chosen(CommandContext call, string? driver) =>
        [.. AllHooks.Of(call.Terminal.Host).Where(h => h.IsHere && (driver is null || h.Driver == driver))];

    private static async Task<int> RefuseAsync(CommandContext call, string? driver)
    {
        await call.Terminal.Error.WriteLineAsync($"refused: this host has no {driver ?? "libvirt and no Proxmox VE"}");
        return ExitCodes.Refused;
    }

    private static async Task<int> ReportAsync(CommandContext call, IEnumerable<IHook> hooks, Func<IHook, HookReport> act)
    {
        var code = ExitCodes.Ok;
        foreach (var hook in hooks)
        {
            var report = Try(hook, act);
            foreach (var line in report.Done) await call.Terminal.Out.WriteLineAsync(Terminal.Plain(line));
            foreach (var line in report.Trouble) await call.Terminal.Error.WriteLineAsync($"actorha: {Terminal.Plain(line)}");
            if (report.Trouble.Count > 0) code = ExitCodes.Refused;
        }

        return code;
    }

    private static HookReport Try(IHook hook, Func<IHook, HookReport> act)
    {
        try
        {
            return act(hook);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return new HookReport([], [$"{hook.Driver}: {e.Message}"]);
        }
    }
}

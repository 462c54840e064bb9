using System.CommandLine;
using System.Text.Json;
using ActorHa.Cli.Views;
using ActorHa.Hooks;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Commands;

/// <summary><c>actorha report</c>, <c>protect</c> and <c>unprotect</c>.</summary>
internal static class ObserveCommands
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan ReportWithin = TimeSpan.FromSeconds(30);
    private static readonly JsonSerializerOptions Indented = new(ApiContract.Json) { WriteIndented = true };

    /// <summary>A host that is up needs seconds. One that is down finishes when it is back.</summary>
    private static readonly TimeSpan GiveBackWithin = TimeSpan.FromMinutes(2);

    public static IEnumerable<Command> Make(Action<Command, Func<CommandContext, ParseResult, Task<int>>> act)
    {
        var json = new Option<bool>("--json") { Description = "Print JSON" };
        var report = new Command("report", "Show what ActorHa would have done in observe mode") { json };
        act(report, (call, parsed) => ReportAsync(call, parsed.GetValue(json)));
        var (on, off) = (Yes(), Yes());
        var protect = new Command("protect", "End observe mode: list what is missing, then protect the managed guests") { on };
        act(protect, (call, parsed) => ProtectAsync(call, parsed.GetValue(on)));
        var unprotect = new Command("unprotect", "Give all VMs back to their hypervisors, still running, and only observe") { off };
        act(unprotect, (call, parsed) => UnprotectAsync(call, parsed.GetValue(off)));
        return [report, protect, unprotect];

        static Option<bool> Yes() => new("--yes") { Description = "Do not ask for confirmation" };
    }

    private static async Task<int> ReportAsync(CommandContext call, bool json)
    {
        var report = await call.Agent.GetAsync<ReportDto>(ApiContract.Report, call.Cancel);
        if (json) await call.Terminal.Out.WriteLineAsync(JsonSerializer.Serialize(report, Indented));
        else await SayAsync(call, ReportView.Lines(report, call.Terminal.Clock));
        return ExitCodes.Ok;
    }

    private static async Task<int> ProtectAsync(CommandContext call, bool yes)
    {
        var began = call.Terminal.Clock.GetTimestamp();
        var found = await call.Agent.GetAsync<ReadinessDto>(ApiContract.Protect, call.Cancel);
        // Right after "config apply", the hosts are still looking for the VMs.
        while (found.IsReportDue && call.Terminal.Clock.GetElapsedTime(began) < ReportWithin)
        {
            await Task.Delay(Pause, call.Terminal.Clock, call.Cancel);
            found = await call.Agent.GetAsync<ReadinessDto>(ApiContract.Protect, call.Cancel);
        }
        await SayAsync(call, List("Still missing:", found.Missing));
        if (found.Obstacles.Count > 0)
        {
            foreach (var why in found.Obstacles) await call.RefuseAsync(new CommandResult(false, why));
            return ExitCodes.Refused;
        }
        await SayAsync(call, List("When observe mode ends:", found.Changes));
        var hasGuests = found.Changes.Count > 0;
        if (found.Observing && !hasGuests) await SayAsync(call, ["No guest is managed yet: add guests with actorha vm add."]);
        var question = $"Let ActorHa protect {(hasGuests ? "these VMs" : "the VMs that you add")}, and power off hosts that fail?";
        // Ask even if the agent does not report observe mode, because it may not have read the journal yet.
        if (!yes && !call.Terminal.Confirm(question)) return ExitCodes.Bad;
        var code = await call.SendAsync(ApiContract.Protect, new ModeCommand(call.Terminal.Operator));
        return code == ExitCodes.Ok && found.AwaitsHooks ? await HookWaiter.WaitAsync(call) : code;
    }

    private static async Task<int> UnprotectAsync(CommandContext call, bool yes)
    {
        const string question = "Give all VMs back to their hypervisors? They keep running, but no longer fail over.";
        if (!yes && !call.Terminal.Confirm(question)) return ExitCodes.Bad;
        var result = await call.Agent.PostAsync(ApiContract.Unprotect, new ModeCommand(call.Terminal.Operator), call.Cancel);
        if (await call.TellAsync(result) is not ExitCodes.Ok and var code) return code;
        var began = call.Terminal.Clock.GetTimestamp();
        while (true)
        {
            var status = await call.Agent.GetAsync<StatusDto>(ApiContract.Status, call.Cancel);
            if (status.GivingBack is []) return await FinishedAsync(call, status);
            if (call.Terminal.Clock.GetElapsedTime(began) > GiveBackWithin || AreAllDown(status))
                return await UnfinishedAsync(call, status);
            await Task.Delay(Pause, call.Terminal.Clock, call.Cancel);
        }
    }

    /// <summary>The hosts have done their part. Proxmox VE's files show what none of them could give back.</summary>
    private static async Task<int> FinishedAsync(CommandContext call, StatusDto status)
    {
        if (new ProxmoxLeftovers(call.Terminal.Host).Find() is [_, ..] left)
        {
            await call.Terminal.Error.WriteLineAsync("actorha: the cluster is in observe mode, but not every guest was given back:");
            foreach (var guest in left) await call.Terminal.Error.WriteLineAsync(Terminal.Plain($"  {guest}"));
            return ExitCodes.NeedsAttention;
        }

        await SayAsync(call, ["every host has given its VMs back and disarmed its watchdog; the cluster is in observe mode"]);
        if (status.Members.Any(member => member.Name == status.Member && member.Role == "witness"))
            await SayAsync(call, ["With Proxmox VE, run actorha unprotect on a host too: it checks the templates and the other nodes."]);
        return ExitCodes.Ok;
    }

    private static bool AreAllDown(StatusDto status) =>
        status.GivingBack?.All(host => status.Members.Any(m => m.Name == host && m.Verdict == "powered-off")) == true;

    private static async Task<int> UnfinishedAsync(CommandContext call, StatusDto status)
    {
        var hosts = Terminal.Plain(string.Join(", ", status.GivingBack ?? ["the cluster"]));
        await call.Terminal.Error.WriteLineAsync(
            $"actorha: not finished on {hosts}. A host that is down finishes when its agent runs again; on one that is up, "
            + "actorha status says what is left. Run actorha unprotect again to wait for it.");
        return ExitCodes.NeedsAttention;
    }

    private static IEnumerable<string> List(string title, IReadOnlyList<string> items) =>
        items.Count == 0 ? [] : [title, .. items.Select(item => $"  {item}")];

    private static async Task SayAsync(CommandContext call, IEnumerable<string> lines)
    {
        foreach (var line in lines) await call.Terminal.Out.WriteLineAsync(Terminal.Plain(line));
    }
}

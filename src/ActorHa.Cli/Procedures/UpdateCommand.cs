using System.CommandLine;
using ActorHa.Cli.Commands;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Procedures;

/// <summary><c>actorha cluster update</c>: its options, its question, and what it says when it stops.</summary>
internal sealed class UpdateCommand
{
    private const string HowToGoOn = "To go on, run actorha cluster update again on this machine. To give up, add --abort.";

    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "Only show the plan" };
    private readonly Option<bool> _restarts = new("--allow-restarts") { Description = "Restart any guest that cannot move live" };
    private readonly Option<bool> _abort = new("--abort") { Description = "Forget an unfinished update" };
    private readonly Option<bool> _yes = new("--yes") { Description = "Do not ask for confirmation" };
    private readonly Option<bool> _afterReboot = new("--after-reboot") { Description = "Run by systemd: finish after this host's reboot" };

    public Command Make(Action<Command, Func<CommandContext, ParseResult, Task<int>>> act)
    {
        var command = new Command("update", "Empty, update and reboot each host in turn, and move its guests back")
        {
            _dryRun, _restarts, _abort, _yes, _afterReboot,
        };
        act(command, (call, parsed) => RunAsync(new(call), parsed));
        return command;
    }

    private async Task<int> RunAsync(ClusterOperator cluster, ParseResult parsed)
    {
        var terminal = cluster.Call.Terminal;
        var isAfterReboot = parsed.GetValue(_afterReboot);
        if (!isAfterReboot && await cluster.StatusAsync() is { Role: not "host" } status)
            throw new ProcedureException(
                $"a witness cannot make a host run anything: type this on {string.Join(" or ", ClusterOperator.Hosts(status))}");
        using var file = new ProcedureProgressFile<UpdateProgress>(terminal, "update");
        var unfinished = file.Read();
        if (isAfterReboot && unfinished is not { ContinuesAfterReboot: true }) return ExitCodes.Ok;
        if (parsed.GetValue(_abort) && !parsed.GetValue(_dryRun)) return Abort(cluster, file, unfinished);

        var update = new RollingUpdate(cluster, file);
        var progress = unfinished ?? await update.PlanAsync();
        if (parsed.GetValue(_restarts)) progress = progress with { AllowsRestarts = true };
        if (!isAfterReboot) PrintPlan(cluster, progress, await cluster.StatusAsync(), isContinued: unfinished is not null);
        if (parsed.GetValue(_dryRun)) return ExitCodes.Ok;
        var question = unfinished is null ? "Update and reboot these hosts?" : "Finish this update?";
        var isAgreed = isAfterReboot || parsed.GetValue(_yes) || terminal.Confirm(question);
        if (!isAgreed) return ExitCodes.Bad;
        try
        {
            if (!isAfterReboot) await ProcedureNotices.SendAsync(cluster.Call, $"{terminal.Operator} is updating the hosts");
            await update.RunAsync(progress, isAfterReboot);
            if (file.Read() is null) await ProcedureNotices.SendAsync(cluster.Call, "the update has finished");
            return ExitCodes.Ok;
        }
        catch (OperationCanceledException)
        {
            await terminal.Error.WriteLineAsync($"actorha: the update is interrupted. {HowToGoOn}");
            await ProcedureNotices.SendAsync(cluster.Call, "the update was interrupted", hasFailed: true);
            return ExitCodes.NoAnswer;
        }
        catch (Exception e) when (ProcedureException.IsClusterFailure(e))
        {
            await ProcedureNotices.SendAsync(cluster.Call, $"the update has stopped: {e.Message}", hasFailed: true);
            throw new ProcedureException($"the update has stopped: {e.Message}. {HowToGoOn}");
        }
    }

    private static void PrintPlan(ClusterOperator cluster, UpdateProgress progress, StatusDto status, bool isContinued)
    {
        var zone = cluster.Call.Terminal.Clock.LocalTimeZone;
        var date = progress.Began is { } began ? $" of {TimeZoneInfo.ConvertTime(began, zone):yyyy-MM-dd HH:mm}" : "";
        cluster.Print(isContinued ? $"An update{date} is unfinished. These steps are left:" : "The hosts are updated in this order:");
        var rebooted = RollingUpdate.HasRebooted(status, progress) ? progress.Hosts[0] : null;
        var lines = progress.Hosts.SelectMany(host => host == rebooted ? host.DescribeRest(status) : host.Describe());
        foreach (var line in lines) cluster.Print(line);
        cluster.Print(progress.AllowsRestarts
            ? "If the hypervisor refuses a live move, that guest is restarted."
            : "If the hypervisor refuses a live move, the update stops. With --allow-restarts, that guest is restarted instead.");
    }

    private static int Abort(ClusterOperator cluster, ProcedureProgressFile<UpdateProgress> file, UpdateProgress? unfinished)
    {
        file.Delete();
        if (unfinished is not { Hosts: [var plan, ..] })
        {
            cluster.Print("No update is unfinished on this machine.");
            return ExitCodes.Ok;
        }
        cluster.Print($"The update is given up. When {plan.Host} is well, these commands bring its guests back:");
        cluster.Print($"  actorha standby off {plan.Host}");
        foreach (var move in plan.Moves) cluster.Print($"  actorha vm move {move.Vm} {plan.Host}");
        return ExitCodes.Ok;
    }
}

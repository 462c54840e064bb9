using System.CommandLine;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Commands;

/// <summary><c>actorha vm</c>.</summary>
internal static class VmCommands
{
    /// <summary>Defines the command.</summary>
    /// <param name="act">Sets a command's action.</param>
    /// <param name="pause">The option for the length of a pause.</param>
    public static Command Make(Action<Command, Func<CommandContext, ParseResult, Task<int>>> act, Option<string?> pause)
    {
        var (started, stopped, force) = (Vm(), Vm(), Force());
        var copy = new Option<string?>("--use-copy-on")
        {
            Description = "Use the disks that this host has; writes that they lack are lost",
            HelpName = "HOST",
        };
        var yes = new Option<bool>("--yes") { Description = "Do not ask for confirmation if it may run outside the cluster" };
        var start = new Command("start", "Start a VM on a host with enough free memory") { started, copy, yes };
        var stop = new Command("stop", "Stop a VM and keep it stopped") { stopped, force };
        act(start, ForVm(started, (call, parsed, vm) => parsed.GetValue(copy) is { } host
            ? call.SendAsync(ApiContract.UseCopy, new UseCopyCommand(vm, host, call.Terminal.Operator))
            : StartAsync(call, vm, parsed.GetValue(yes))));
        act(stop, ForVm(stopped, (call, parsed, vm) =>
            call.SendAsync(ApiContract.Vm, Order(call, vm, VmAction.Stop) with { Force = parsed.GetValue(force) })));
        var group = new Command("vm", "List, add, release, start, stop and move VMs");
        foreach (var command in Guests.GuestCommands.Make(act).Concat([start, stop, Move(act), .. Checks(act, pause)]))
            group.Subcommands.Add(command);
        return group;
    }
    /// <summary>The option of all commands that would wait for a task of the hypervisor.</summary>
    public static Option<bool> Force() =>
        new("--force") { Description = "Kill a guest that outlasts its stop-grace; do not wait for a backup, which will fail" };

    /// <summary>Without a terminal it only warns of a VM that may run outside the cluster, so that existing scripts keep working.</summary>
    private static async Task<int> StartAsync(CommandContext call, string vm, bool yes)
    {
        if (await WhyOutsideAsync(call, vm) is { } reason)
        {
            var warning = $"warning: {vm} may run outside the cluster: it {reason}. If it still runs, a second copy will corrupt its disks";
            await call.Terminal.Error.WriteLineAsync(Terminal.Plain(warning));
            var asks = call.Terminal.InputIsTerminal && !yes;
            if (asks && !call.Terminal.Confirm(Terminal.Plain($"Have you made sure that {vm} runs nowhere?"))) return ExitCodes.Bad;
        }

        return await call.SendAsync(ApiContract.Vm, Order(call, vm, VmAction.Start));
    }

    private static async Task<string?> WhyOutsideAsync(CommandContext call, string vm)
    {
        var status = await call.Agent.GetAsync<StatusDto>(ApiContract.Status, call.Cancel);
        return status.Vms.FirstOrDefault(listed => listed.Name == vm)?.Outside;
    }

    private static Command Move(Action<Command, Func<CommandContext, ParseResult, Task<int>>> act)
    {
        var (vm, force) = (Vm(), Force());
        var host =
            new Argument<string?>("HOST") { Description = "Target host; chosen automatically if omitted", Arity = ArgumentArity.ZeroOrOne };
        var live = new Option<bool>("--live") { Description = "Refuse if it cannot be migrated live" };
        var offline = new Option<bool>("--offline") { Description = "Stop it, then start it on the target" };
        var wait =
            new Option<bool>("--wait") { Description = "Wait until it has moved, as on a terminal; exits with code 1 if it has not" };
        var cancel = new Option<bool>("--cancel") { Description = "Abort its move; it keeps running where it is" };
        var move = new Command("move", "Move a VM to another host, live if possible") { vm, host, live, offline, wait, force, cancel };
        move.Validators.Add(result =>
        {
            if (result.GetValue(live) && result.GetValue(offline)) result.AddError("--live and --offline exclude each other");
            var hasMore = result.GetValue(host) is not null || new[] { live, offline, wait, force }.Any(result.GetValue);
            if (result.GetValue(cancel) && hasMore) result.AddError("--cancel takes only the VM");
        });
        act(move, ForVm(vm, (call, parsed, name) =>
        {
            var order = Order(call, name, parsed.GetValue(cancel) ? VmAction.CancelMove : VmAction.Move);
            if (order.Action == VmAction.CancelMove) return call.SendAsync(ApiContract.Vm, order);
            bool? isLive = parsed.GetValue(live) || parsed.GetValue(offline) ? parsed.GetValue(live) : null;
            order = order with { Target = parsed.GetValue(host), Live = isLive, Force = parsed.GetValue(force) };
            var waits = parsed.GetValue(wait) || call.Terminal.OutputIsTerminal;
            return waits || isLive == true ? new MoveWatcher(call, order, waits).RunAsync() : call.SendAsync(ApiContract.Vm, order);
        }));
        return move;
    }

    private static Command[] Checks(Action<Command, Func<CommandContext, ParseResult, Task<int>>> act, Option<string?> length)
    {
        var (paused, resumed) = (Vm(), Vm());
        var pause = new Command("pause-checks", "Pause a VM's health checks, as for updates inside its guest") { paused, length };
        var resume = new Command("resume-checks", "End that pause") { resumed };
        act(pause, ForVm(paused, (call, parsed, vm) =>
        {
            Hocon.Units.TryDuration(parsed.GetValue(length) ?? "1h", out var time);
            return SendAsync(call, vm, (long)time.TotalSeconds);
        }));
        act(resume, ForVm(resumed, (call, _, vm) => SendAsync(call, vm, null)));
        return [pause, resume];

        static Task<int> SendAsync(CommandContext call, string vm, long? seconds) =>
            call.SendAsync(ApiContract.PauseChecks, new PauseChecksCommand(vm, seconds, call.Terminal.Operator));
    }

    /// <summary>An action that gets the name of the VM which its argument means.</summary>
    private static Func<CommandContext, ParseResult, Task<int>> ForVm(
        Argument<string> vm, Func<CommandContext, ParseResult, string, Task<int>> action) =>
        async (call, parsed) => await action(call, parsed, await Guests.GuestList.NameOfAsync(call, parsed.GetRequiredValue(vm)));

    private static Argument<string> Vm() => new("VM") { Description = "VM name" };

    private static VmCommand Order(CommandContext call, string vm, VmAction action) => new(vm, action, null, call.Terminal.Operator);
}

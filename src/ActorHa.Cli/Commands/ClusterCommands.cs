using System.CommandLine;
using ActorHa.Hocon;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Commands;

/// <summary><c>actorha cluster stop</c> and <c>start</c>.</summary>
internal static class ClusterCommands
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    /// <summary>The hosts are shut down after this command, also if a guest does not end.</summary>
    private static readonly TimeSpan StoppedWithin = TimeSpan.FromMinutes(10);

    /// <summary>A UPS's battery may not last longer. A run that is still under way goes on during the shutdown.</summary>
    private static readonly TimeSpan SentWithin = TimeSpan.FromMinutes(2);

    /// <param name="act">Gives a command its action.</param>
    /// <param name="length">The option for a duration.</param>
    public static Command Make(Action<Command, Func<CommandContext, ParseResult, Task<int>>> act, Option<string?> length)
    {
        var hold = new Option<bool>("--hold") { Description = "Stay stopped when the hosts have booted again" };
        var yes = new Option<bool>("--yes") { Description = "Do not ask for confirmation" };
        var stop = new Command("stop", "Shut all VMs down in order, and wait for that; they start when the hosts have booted again")
        {
            hold, length, yes,
        };
        act(stop, (call, parsed) =>
        {
            long? seconds = parsed.GetValue(length) is { } text && Units.TryDuration(text, out var time) ? (long)time.TotalSeconds : null;
            return StopAsync(call, new ClusterStopCommand(parsed.GetValue(hold), seconds, call.Terminal.Operator), parsed.GetValue(yes));
        });
        var start = new Command("start", "Start all VMs again, in order");
        act(start, (call, _) => call.SendAsync(ApiContract.ClusterStart, new ModeCommand(call.Terminal.Operator)));
        return new("cluster", "Stop, start, update or recover the whole cluster")
        {
            stop, start, new Procedures.UpdateCommand().Make(act), new Setup.SetupCommands(act).Recover(),
        };
    }

    private static async Task<int> StopAsync(CommandContext call, ClusterStopCommand command, bool yes)
    {
        if (!yes && await call.ConfirmAsync(ApiContract.ClusterStop, command, "Shut down all VMs on all hosts?") is { } end) return end;
        var result = await call.Agent.PostAsync(ApiContract.ClusterStop, command, call.Cancel);
        if (await call.TellAsync(result) is not ExitCodes.Ok and var code) return code;
        var began = call.Terminal.Clock.GetTimestamp();
        while (true)
        {
            var status = await call.Agent.GetAsync<StatusDto>(ApiContract.Status, call.Cancel);
            var left = status.Vms.Where(vm => vm.Host is not null).ToList();
            if (status.Stopped && left.Count == 0)
            {
                var isSent = await AwaitLastRunsAsync(call, status);
                await call.Terminal.Out.WriteLineAsync("all VMs are stopped: the hosts can be shut down");
                return isSent ? ExitCodes.Ok : ExitCodes.NeedsAttention;
            }
            if (WhyNotWait(status, left, result.Index, call.Terminal.Clock.GetElapsedTime(began)) is { } why)
            {
                var vms = string.Join(", ", left.Select(vm => $"{vm.Name} on {vm.Host}"));
                await call.Terminal.Error.WriteLineAsync($"not stopped: {vms}: {why}");
                return ExitCodes.NeedsAttention;
            }
            await Task.Delay(Pause, call.Terminal.Clock, call.Cancel);
        }
    }

    /// <summary>Waits for the last writes of replicated VMs, and names those that were not sent.</summary>
    /// <returns>Whether all were sent.</returns>
    private static async Task<bool> AwaitLastRunsAsync(CommandContext call, StatusDto status)
    {
        var began = call.Terminal.Clock.GetTimestamp();
        while (MayStillSend(status) && call.Terminal.Clock.GetElapsedTime(began) < SentWithin)
        {
            await Task.Delay(Pause, call.Terminal.Clock, call.Cancel);
            status = await call.Agent.GetAsync<StatusDto>(ApiContract.Status, call.Cancel);
        }

        var unsent = status.Vms.Select(WhyUnsent).OfType<string>().ToList();
        foreach (var why in unsent) await call.Terminal.Error.WriteLineAsync(Terminal.Plain(why));
        return unsent.Count == 0;
    }

    private static bool MayStillSend(StatusDto status) =>
        status is { Quorate: true, Stopped: true } && status.Vms.Any(vm => vm.Replication is { LastRunPending: true });

    private static string? WhyUnsent(VmDto vm) => vm.Replication switch
    {
        { LastRunFailure: { } why } r => $"the last replication of {vm.Name} has failed, so it will wait for {r.Source}: {why}",
        { LastRunPending: true } => $"the last replication of {vm.Name} has not ended yet, and goes on during the shutdown",
        _ => null,
    };

    private static string? WhyNotWait(StatusDto status, List<VmDto> left, long? entry, TimeSpan waited)
    {
        if (!status.Quorate) return "quorum is lost";
        if (!status.Stopped && status.Index >= entry) return "the cluster has been started again";
        if (left.Count > 0 && left.TrueForAll(vm => vm.IsLost)) return "that host is silent";
        return waited > StoppedWithin ? "see actorha status" : null;
    }
}

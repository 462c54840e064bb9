using System.CommandLine;
using System.Text.Json;
using ActorHa.Cli.Views;
using ActorHa.Core;
using ActorHa.Ports.Api;
using Command = System.CommandLine.Command;

namespace ActorHa.Cli.Commands;

/// <summary><c>actorha replica</c>.</summary>
internal static class ReplicaCommands
{
    private static readonly JsonSerializerOptions Indented = new(ApiContract.Json) { WriteIndented = true };

    public static Command Make(Action<Command, Func<CommandContext, ParseResult, Task<int>>> act)
    {
        var json = new Option<bool>("--json") { Description = "Print JSON" };
        var list = new Command("list", "Show what a failover would lose, and the copies that were kept after failovers") { json };
        act(list, (call, parsed) => ListAsync(call, parsed.GetValue(json)));

        var vm = new Argument<string>("VM") { Description = "VM name" };
        var copy = new Argument<string>("COPY") { Description = "As in actorha replica list" };
        var yes = new Option<bool>("--yes") { Description = "Do not ask for confirmation" };
        var discard = new Command("discard", "Destroy a kept copy, with the writes that only it has") { vm, copy, yes };
        act(discard, (call, parsed) =>
        {
            var order = new DiscardCopyCommand(parsed.GetRequiredValue(vm), parsed.GetRequiredValue(copy), call.Terminal.Operator);
            var isSure = parsed.GetValue(yes) || call.Terminal.Confirm(Terminal.Plain($"Destroy the copy {order.Copy} of {order.Vm}?"));
            return isSure ? call.SendAsync(ApiContract.DiscardCopy, order) : Task.FromResult(ExitCodes.Bad);
        });
        return new Command("replica", "Show ZFS replicas, and discard kept copies") { list, discard };
    }

    public static string SizeOf(KeptCopyDto copy) => $"{Math.Ceiling(copy.Bytes / 1048576.0)} MiB";

    private static async Task<int> ListAsync(CommandContext call, bool json)
    {
        var status = await call.Agent.GetAsync<StatusDto>(ApiContract.Status, call.Cancel);
        var vms = status.Vms.Where(vm => vm.Replication is not null).ToDictionary(vm => vm.Name, vm => vm.Replication!);
        await call.Terminal.Out.WriteLineAsync(json ? JsonSerializer.Serialize(vms, Indented) : string.Join('\n', Lines(vms)));
        return ExitCodes.Ok;
    }

    private static IEnumerable<string> Lines(Dictionary<string, ReplicationDto> vms)
    {
        if (vms.Count == 0) return ["no VM has both replicated disks and max-data-loss"];
        var replicas = TextTable.Lines(
        [
            ["VM", "DATA ON", "WOULD LOSE", "AT MOST", "PROBLEM"],
            .. vms.Select(vm => new[]
            {
                vm.Key, vm.Value.Source, Time(vm.Value.LossSeconds, Spans.Rounded), Time(vm.Value.MaxLossSeconds, Spans.Of),
                vm.Value.Problem ?? "",
            }),
        ]);
        var kept = (
            from vm in vms
            from copy in vm.Value.Kept
            select new[] { vm.Key, copy.Name, copy.Host, SizeOf(copy), string.Join(' ', copy.Volumes) }).ToList();
        if (kept.Count == 0) return replicas;
        return [.. replicas, "", .. TextTable.Lines([["VM", "KEPT COPY", "HOST", "SIZE", "VOLUMES"], .. kept])];

        static string Time(long? seconds, Func<TimeSpan, string> print) => seconds is { } time ? print(TimeSpan.FromSeconds(time)) : "-";
    }
}

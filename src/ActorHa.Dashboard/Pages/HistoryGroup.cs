using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Dashboard.Pages;

/// <summary>The journal entries of one incident or one move, oldest first, or an entry that belongs to neither.</summary>
/// <param name="Title">What happened; null for a single entry.</param>
internal sealed record HistoryGroup(string? Title)
{
    private readonly HashSet<string> _running = [];

    public List<HistoryEntryDto> Entries { get; } = [];

    /// <summary>Groups entries that are given oldest first. The group with the newest entry comes first.</summary>
    public static IReadOnlyList<HistoryGroup> Of(IReadOnlyList<HistoryEntryDto> entries, IReadOnlyList<PastFailover> failovers)
    {
        List<HistoryGroup> order = [];
        Dictionary<string, HistoryGroup> hosts = [], vms = [];
        foreach (var entry in entries)
        {
            var group = GroupOf(entry) ?? new(Title: null);
            group.Entries.Add(entry);
            order.Add(group);
            if (entry.Step is { Kind: HistoryStepDto.Running } step) group._running.Add(step.Subject);
            if (entry.Step?.Kind is not (HistoryStepDto.Fence or HistoryStepDto.FenceRequested)) continue;
            var failover = failovers.FirstOrDefault(past => (past.ProofEntry.Index, past.ProofEntry.When) == (entry.Index, entry.When));
            foreach (var vm in failover?.Vms ?? []) vms[vm.Vm.Value] = group;
        }
        order.Reverse();
        return [.. order.Distinct<HistoryGroup>(ReferenceEqualityComparer.Instance)];

        HistoryGroup? GroupOf(HistoryEntryDto entry)
        {
            if (entry is not { Lost: false, Step: var (kind, subject) }) return null;
            var open = (kind is HistoryStepDto.Fence ? hosts : vms).GetValueOrDefault(subject);
            return kind switch
            {
                HistoryStepDto.Fence or HistoryStepDto.Move when open is not null => open,
                HistoryStepDto.FenceRequested or HistoryStepDto.Fence => hosts[subject] = new($"Fencing of {subject}"),
                HistoryStepDto.MoveOrdered or HistoryStepDto.Move => vms[subject] = new($"Move of {subject}"),
                _ when open is null || entry.When - open.Entries[^1].When > PastFailover.Window => null,
                HistoryStepDto.Answers => open,
                _ => open._running.Contains(subject) ? null : open,
            };
        }
    }
}

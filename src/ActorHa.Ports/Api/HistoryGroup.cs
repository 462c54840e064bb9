using ActorHa.Core;

namespace ActorHa.Ports.Api;

/// <summary>The journal entries of one incident or one move, oldest first, or an entry that belongs to neither.</summary>
/// <param name="Title">The title of the incident or move; null for a single entry.</param>
public sealed record HistoryGroup(string? Title)
{
    private static readonly TimeSpan AroundMoveWithin = TimeSpan.FromSeconds(30);

    private readonly HashSet<string> _running = [];

    /// <summary>The group's entries.</summary>
    public List<HistoryEntryDto> Entries { get; } = [];

    /// <summary>The entry that says how the incident or move has ended.</summary>
    public HistoryEntryDto Outcome => Entries.FindLast(entry => entry.Step?.Kind != HistoryStepDto.AroundMove) ?? Entries[^1];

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
            foreach (var vm in failover?.Vms.Select(start => start.Vm.Value) ?? entry.Step.Vms ?? []) vms[vm] = group;
        }
        order.Reverse();
        return [.. order.Distinct<HistoryGroup>(ReferenceEqualityComparer.Instance)];

        static bool IsProof(HistoryEntryDto entry) => entry.Step?.Vms is not null;

        HistoryGroup? GroupOf(HistoryEntryDto entry)
        {
            if (entry is not { Lost: false, Step: var (kind, subject) }) return null;
            var open = (kind is HistoryStepDto.Fence ? hosts : vms).GetValueOrDefault(subject);
            return kind switch
            {
                // A filter may have left out the request between two proofs.
                HistoryStepDto.Fence or HistoryStepDto.Move when open is not null && !(IsProof(entry) && open.Entries.Exists(IsProof)) =>
                    open,
                HistoryStepDto.FenceRequested or HistoryStepDto.Fence => hosts[subject] = new($"Fencing of {subject}"),
                HistoryStepDto.MoveOrdered or HistoryStepDto.Move => vms[subject] = new($"Move of {subject}"),
                _ when open is null || entry.When - open.Entries[^1].When > PastFailover.Window => null,
                HistoryStepDto.Answers => open,
                HistoryStepDto.AroundMove => entry.When - open.Outcome.When < AroundMoveWithin ? open : null,
                _ => open._running.Contains(subject) ? null : open,
            };
        }
    }
}

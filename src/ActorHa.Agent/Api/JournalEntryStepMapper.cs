using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Api;

/// <summary>Says what part a journal entry has in an incident or a move.</summary>
internal static class JournalEntryStepMapper
{
    /// <summary>
    /// An entry with several kinds of events gets the first kind in this list. For example, a proof of power-off also assigns VMs.
    /// </summary>
    private static readonly string[] Precedence =
    [
        HistoryStepDto.FenceRequested, HistoryStepDto.Fence, HistoryStepDto.MoveOrdered, HistoryStepDto.Running, HistoryStepDto.Move,
        HistoryStepDto.Start, HistoryStepDto.Answers, HistoryStepDto.AroundMove,
    ];

    public static HistoryStepDto? Of(IEnumerable<Event> events)
    {
        var steps = events.Select(Of).OfType<HistoryStepDto>().ToList();
        var main = steps.MinBy(step => Array.IndexOf(Precedence, step.Kind));
        var placed = steps.Where(step => step.Kind == HistoryStepDto.Start).Select(step => step.Subject).Distinct().ToList();
        return main is { Kind: HistoryStepDto.Fence } && placed.Count > 0 ? main with { Vms = placed } : main;
    }

    private static HistoryStepDto? Of(Event @event) => @event switch
    {
        FenceRequested e => new(HistoryStepDto.FenceRequested, e.Host.Value),
        FenceChallenged e => Fence(e.Host),
        FenceSwitching e => Fence(e.Host),
        FenceProgressed e => Fence(e.Host),
        FenceStalled e => Fence(e.Host),
        FenceReasonChanged e => Fence(e.Host),
        ProofReported e => Fence(e.Host),
        FenceEnded e => Fence(e.Host),
        FenceLevelFailed e => Fence(e.Host),
        FenceHalfProven e => Fence(e.Host),
        FenceDisputed e => Fence(e.Host),
        FenceWithdrawn e => Fence(e.Host),
        HostFenced e => Fence(e.Host),
        VmMoveOrdered e => new(HistoryStepDto.MoveOrdered, e.Vm.Value),
        VmMovePlanned e => Move(e.Vm),
        VmMoveNeedsRestart e => Move(e.Vm),
        VmMoveFailed e => Move(e.Vm),
        VmMoveDropped e => Move(e.Vm),
        VmMigrationAdvanced e => Move(e.Vm),
        VmMigrationFailed e => Move(e.Vm),
        VmMigrationEnded e => Move(e.Vm),
        VmHandedOver e => new(HistoryStepDto.Running, e.Vm.Value),
        VmActive e => new(HistoryStepDto.Running, e.Vm.Value),
        VmStopping e => Start(e.Vm),
        VmReleased e => Start(e.Vm),
        VmWaiting e => Start(e.Vm),
        VmSourceEnded e => Start(e.Vm),
        ReplicationStepBegan { Step.Peer: not null } e => Start(e.Vm),
        VmSourceMoved e => Start(e.Vm),
        VmSourceChanged e => Start(e.Vm),
        VmAssigned e => Start(e.Vm),
        VmStarting e => Start(e.Vm),
        VmFailed e => Start(e.Vm),
        GuestAnswered e => new(HistoryStepDto.Answers, e.Vm.Value),
        VmOperationBegan { Migration: not null } e => AroundMove(e.Vm),
        VmOperationEnded e => AroundMove(e.Vm),
        VmSearchBegan e => AroundMove(e.Vm),
        VmSearched e => AroundMove(e.Vm),
        VmSearchEnded e => AroundMove(e.Vm),
        VmStrayFound e => AroundMove(e.Vm),
        VmStrayStopped e => AroundMove(e.Vm),
        VmAdopted e => AroundMove(e.Vm),
        _ => null,
    };

    private static HistoryStepDto Fence(MemberName host) => new(HistoryStepDto.Fence, host.Value);

    private static HistoryStepDto Move(VmName vm) => new(HistoryStepDto.Move, vm.Value);

    private static HistoryStepDto AroundMove(VmName vm) => new(HistoryStepDto.AroundMove, vm.Value);

    private static HistoryStepDto Start(VmName vm) => new(HistoryStepDto.Start, vm.Value);
}

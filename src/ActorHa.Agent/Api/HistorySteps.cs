using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Api;

/// <summary>Says what part a journal entry has in an incident or a move.</summary>
internal static class HistorySteps
{
    /// <summary>The most telling of an entry's events decides: a proof also assigns VMs, and the order of a move stops one.</summary>
    private static readonly string[] Precedence =
    [
        HistoryStepDto.FenceRequested, HistoryStepDto.Fence, HistoryStepDto.MoveOrdered, HistoryStepDto.Running, HistoryStepDto.Move,
        HistoryStepDto.Start, HistoryStepDto.Answers,
    ];

    public static HistoryStepDto? Of(IEnumerable<Event> events) =>
        events.Select(Of).OfType<HistoryStepDto>().MinBy(step => Array.IndexOf(Precedence, step.Kind));

    private static HistoryStepDto? Of(Event @event) => @event switch
    {
        FenceRequested e => new(HistoryStepDto.FenceRequested, e.Host.Value),
        FenceChallenged e => Fence(e.Host),
        FenceSwitching e => Fence(e.Host),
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
        _ => null,
    };

    private static HistoryStepDto Fence(MemberName host) => new(HistoryStepDto.Fence, host.Value);

    private static HistoryStepDto Move(VmName vm) => new(HistoryStepDto.Move, vm.Value);

    private static HistoryStepDto Start(VmName vm) => new(HistoryStepDto.Start, vm.Value);
}

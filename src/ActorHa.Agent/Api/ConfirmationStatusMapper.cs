using ActorHa.Agent.Os;
using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Api;

/// <summary>Says what a person should know before confirming that a host has no power.</summary>
public static class ConfirmationStatusMapper
{
    /// <param name="host">The host, as typed.</param>
    /// <param name="readModel">The decision loop's published state.</param>
    /// <returns>null where there is no such host.</returns>
    public static FenceConfirmationDto? Of(string host, ClusterReadModel readModel)
    {
        if (readModel.Now is not { } now || !now.State.Config.Hosts.ContainsKey(new(host))) return null;
        var s = now.State;
        var name = new MemberName(host);
        var peer = now.View.Peer(name);
        var request = s.Host(name).Request;
        var isAwaited = ConfirmCommand.IsAwaited(s, now.View, name);
        var held = s.Config.Vms.Keys.Where(vm => s.Vm(vm).Wanted && Placer.IsHeld(s, vm, name));
        return new FenceConfirmationDto(
            Host: host,
            Open: isAwaited,
            Because: request is null && isAwaited ? $"{host} alone has the newest data of a VM" : WhyAskedFor(host, request, readModel),
            Request: request?.Number.Number,
            Since: request is null ? null : readModel.When(request.Index),
            PowerReads: peer.Power.ToString().ToLowerInvariant(),
            LastSignOfLifeMs: MonotonicClock.System.AgeMs(peer.HeardAt),
            Evidence: peer.Evidence.Length > 0 ? [$"{peer.Verdict}: {peer.Evidence}"] : [],
            Vms: [.. held.Select(vm => vm.Value)]);
    }

    private static string WhyAskedFor(string host, FenceRequest? request, ClusterReadModel readModel)
    {
        if (request is null) return $"there is no open fence request against {host}";
        return readModel.Find(request.Index)?.Because ?? $"request {request.Number} is open";
    }
}

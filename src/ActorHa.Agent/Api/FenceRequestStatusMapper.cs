using System.Diagnostics;
using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Api;

/// <summary>Describes the phase of an open fence request, and what it waits for.</summary>
internal static class FenceRequestStatusMapper
{
    /// <param name="host">The host to be fenced.</param>
    /// <param name="when">When an entry was written; null = not known here.</param>
    /// <returns>Null if the host has no open request.</returns>
    public static FenceRequestDto? Of(HostState host, Func<long, DateTimeOffset?> when)
    {
        if (host.Request is not { } request) return null;
        var (state, detail) = Say(request, request.Phase(host));
        return new FenceRequestDto(request.Number.Number, state, detail, when(request.Index));
    }

    /// <summary>The reason why the last attempt to fence a host failed; null if none has failed.</summary>
    public static string? FailureOf(HostState host, ClusterReadModel readModel)
    {
        if (host.Request is not { EverSwitched: true } request) return null;
        return readModel.Newest(e => e switch
        {
            FenceLevelFailed f when f.Request == request.Number => f.Reason,
            FenceEnded { IsRefused: true } f when f.Request == request.Number => f.Reason,
            _ => null,
        });
    }

    private static (string State, string Detail) Say(FenceRequest request, FencePhase phase) => phase switch
    {
        // Only a silent host is given time to answer.
        FencePhase.Challenged when (request.Operator ?? request.Reason.PolicyName()) is { } by =>
            ("challenged", $"to be powered off at the request of {by}"),
        FencePhase.Challenged => ("challenged", $"to be fenced by {request.Asker}, unless it reports that it is alive"),
        FencePhase.Switching when request.Executor is { } executor => ("switching", $"being powered off by {executor}"),
        FencePhase.Switching => ("switching", "not proven off by the last attempt; retrying"),
        FencePhase.Disputed =>
            ("disputed", "reports that it is alive; its fence stays pending while a power-off command may still take effect"),
        FencePhase.ChallengedAnew => ("challenged-anew", "reported that it is alive, but seems gone again, and is to be fenced"),
        FencePhase.HalfProven => ("half-proven", "proven off by its fence device, the second proof is awaited"),
        _ => throw new UnreachableException($"no text for {phase}"),
    };
}

using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Api;

/// <summary>What the mind does not do, and a person must.</summary>
public static class RefusalAlarms
{
    /// <summary>One alarm for each refusal that has a page.</summary>
    public static IEnumerable<AlarmDto> Of(Snapshot now, ClusterReadModel readModel)
    {
        foreach (var refusal in now.Refusals)
        {
            if (refusal.Kind is not { } kind || IsOfPlannedWork(now, refusal, readModel)) continue;
            yield return kind.Raise(refusal.Because + WhyNotOff(now.State, refusal, readModel) + TimeLeft(now, refusal), refusal.Subject);
        }
    }

    /// <summary>Whether it only says that a host is away which a person has taken away.</summary>
    private static bool IsOfPlannedWork(Snapshot now, Refusal refusal, ClusterReadModel readModel) =>
        refusal.Kind is AlarmKind.NoTolerance or AlarmKind.NothingToRecover or AlarmKind.AgentSilent or AlarmKind.SetMayStrike
        && new HostOutage(now.State, now.View, readModel, new(refusal.Subject)).IsPlanned;

    /// <summary>Of a host that has rejoined and gets no VMs yet: for how long.</summary>
    private static string TimeLeft(Snapshot now, Refusal refusal)
    {
        if (refusal.Kind != AlarmKind.SetMayStrike) return "";
        if (now.State.Host(new(refusal.Subject)) is not { IsClosed: false, OpenSwitches: [.., var newest] }) return "";
        var left = now.State.Config.Timers.SetLifetime - now.View.SinceLearned(newest);
        return left > TimeSpan.Zero ? $"; this ends by itself in {left.TotalSeconds:0} s" : "";
    }

    /// <summary>Of a host that is not proven off: what its device has answered.</summary>
    private static string WhyNotOff(ClusterState s, Refusal refusal, ClusterReadModel readModel)
    {
        if (refusal.Kind != AlarmKind.NotProvenOff) return "";
        return FenceRequestStatusMapper.FailureOf(s.Host(new(refusal.Subject)), readModel) is { } why ? $"; {why}" : "";
    }
}

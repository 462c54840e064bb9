using ActorHa.Agent.Quorum;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Api;

/// <summary>Turns the decision loop's refusals into alarms where an operator must act.</summary>
public static class RefusalAlarms
{
    /// <summary>One alarm for each refusal that has a runbook.</summary>
    public static IEnumerable<AlarmDto> Of(DecisionSnapshot now, ClusterReadModel readModel)
    {
        foreach (var refusal in now.Refusals)
        {
            if (refusal.Kind is not { } kind || IsOfPlannedWork(now, refusal, readModel)) continue;
            var because = SecretOptions.WithoutDiskLogins(refusal.Because);
            yield return kind.Raise(because + WhyNotOff(now.State, refusal, readModel) + TimeLeft(now, refusal), refusal.Subject);
        }
    }

    /// <summary>Whether a refusal only reports the absence of a host that an operator has taken down.</summary>
    private static bool IsOfPlannedWork(DecisionSnapshot now, Refusal refusal, ClusterReadModel readModel) =>
        refusal.Kind is AlarmKind.NoTolerance or AlarmKind.NothingToRecover or AlarmKind.AgentSilent or AlarmKind.SetMayStrike
        && new HostOutage(now.State, now.View, readModel, new(refusal.Subject)).IsPlanned;

    /// <summary>Says how much longer a rejoined host must wait before it gets VMs.</summary>
    private static string TimeLeft(DecisionSnapshot now, Refusal refusal)
    {
        if (refusal.Kind != AlarmKind.SetMayStrike) return "";
        var left = PowerOffLifetime.Left(now.State, now.View, new(refusal.Subject));
        return left > TimeSpan.Zero ? $"; this ends by itself in {left.TotalSeconds:0} s" : "";
    }

    /// <summary>Gives the fence device's answer for a host that is not proven off.</summary>
    private static string WhyNotOff(ClusterState s, Refusal refusal, ClusterReadModel readModel)
    {
        if (refusal.Kind != AlarmKind.NotProvenOff) return "";
        return FenceRequestStatusMapper.FailureOf(s.Host(new(refusal.Subject)), readModel) is { } why ? $"; {why}" : "";
    }
}

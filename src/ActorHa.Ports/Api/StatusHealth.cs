using ActorHa.Core;

namespace ActorHa.Ports.Api;

/// <summary>The rule behind the exit code of <c>actorha status</c> and the answer of <c>/health</c>.</summary>
public static class StatusHealth
{
    /// <summary>Everything runs that should, and another loss could be recovered.</summary>
    public static bool IsHealthy(this StatusDto status) => status.WhyUnhealthy() is null;

    /// <summary>The first reason against <see cref="IsHealthy"/>; null if there is none.</summary>
    public static string? WhyUnhealthy(this StatusDto status)
    {
        if (status.Starting) return $"the agent of {status.Member} is starting ({status.QuorateDetail})";
        if (!status.Quorate) return $"{status.Member} has no quorum";
        if (status.ConfigNumber == 0) return "no configuration has been applied";
        // Nothing is recovered meanwhile, and a VM that has ended still counts as active.
        if (status.Maintenance.On) return "maintenance is on";
        if (status.Observing) return "the cluster is in observe mode";
        if (status.Alarms.FirstOrDefault(alarm => AlarmKinds.Named(alarm.Name).FailsStatus()) is { } serious) return serious.Because;
        if (status.Vms.FirstOrDefault(vm => vm.IsDown) is { } down) return $"{down.Name} is not running: {down.Reason}".TrimEnd(':', ' ');
        var hosts = status.Members.Where(m => m.Role == "host").ToList();
        return hosts.Count == 0 ? "there is no host" : hosts.Select(WhyUnhealthy).FirstOrDefault(why => why is not null);
    }

    private static string? WhyUnhealthy(MemberDto host)
    {
        // A host that had no VM is not fenced, and stays admitted. "unknown" is a gap of a moment.
        if (host.Verdict is not ("alive" or "unknown")) return MemberStatusText.SentenceOf(host.Name, host.Verdict);
        if (!host.Admitted) return $"{host.Name} may not run VMs yet";
        if (host.Protection is { Ready: true }) return null;
        return $"{host.Name} {MemberStatusText.FencingOf(host.Protection)}: {host.Protection?.Detail}";
    }
}

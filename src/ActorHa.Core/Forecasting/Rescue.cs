using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>The forecast for a fence of a host that is alive: which of its VMs would then run on a host where they work.</summary>
internal static class Rescue
{
    /// <summary>The outcome for each VM, as this member sees the hosts.</summary>
    /// <param name="s">The committed state.</param>
    /// <param name="v">This member's view.</param>
    /// <param name="host">The host to be fenced.</param>
    /// <param name="withOwnLacks">Whether what this member's host lacks for a start counts.</param>
    public static ImmutableArray<VmForecast> Of(ClusterState s, View v, MemberName host, bool withOwnLacks)
    {
        var lacks = withOwnLacks ? v.FailoverLacks : VmLacks.Unlooked;
        var question = new RescueQuestion(host, Eligibility.UsableHosts(s, v), lacks, v.Described);
        if (s.Derived.LastRescue is { } last && last.Question.IsSame(question)) return last.Outcomes;
        var outcomes = Work(s, v, host, question.Usable, question.OwnLacks);
        s.Derived.LastRescue = new(question, outcomes);
        return outcomes;
    }

    /// <summary>The outcome for each VM with these hosts, of which the isolated ones would be of no use.</summary>
    public static ImmutableArray<VmForecast> Work(ClusterState s, View v, MemberName host, IEnumerable<MemberName> hosts, VmLacks ownLacks)
    {
        var usable = hosts.Where(other => other != host && s.Host(other).Isolation is null).ToHashSet();
        return Forecast.Outcomes(s, v, host, usable, new([]) { Lacks = Lacks }, wait: null);

        string? Lacks(MemberName target, VmName vm)
        {
            var hasFailedThere = LeftHosts.Why(s, vm, target) is not null || s.Vm(vm).GaveUpOn.Contains(target);
            if (hasFailedThere) return "a remedy for its last failure there";
            return target == v.Self && ownLacks.Missing.GetValueOrDefault(vm) is { Length: > 0 } missing ? missing : null;
        }
    }
}

/// <summary>What <see cref="Rescue.Of"/> depends on besides the state.</summary>
internal sealed record RescueQuestion(MemberName Host, HashSet<MemberName> Usable, VmLacks OwnLacks, object Described)
{
    public bool IsSame(RescueQuestion other) =>
        Host == other.Host
        && Usable.SetEquals(other.Usable)
        && ReferenceEquals(OwnLacks, other.OwnLacks)
        && ReferenceEquals(Described, other.Described);
}

/// <summary>An answer of <see cref="Rescue.Of"/>. It is kept beside the state, because the rules ask it many times a second.</summary>
internal sealed record RescueAnswer(RescueQuestion Question, ImmutableArray<VmForecast> Outcomes);

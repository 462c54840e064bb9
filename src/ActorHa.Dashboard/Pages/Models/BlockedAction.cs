using ActorHa.Ports.Api;
using VmState = ActorHa.Ports.Api.VmState;

namespace ActorHa.Dashboard.Pages;

/// <summary>A blocked action, with the command that helps.</summary>
/// <param name="Subject">The cluster, a host or a VM.</param>
/// <param name="Reason">Why the action is blocked.</param>
/// <param name="Command">A command that removes the obstacle, or shows more.</param>
public sealed record BlockedAction(string Subject, string Reason, string Command)
{
    /// <summary>Lists the blocked actions of the cluster, then of the hosts, then of the VMs.</summary>
    public static IReadOnlyList<BlockedAction> AllOf(StatusDto status)
    {
        var vms = status.Vms.Select(vm => vm.Name).ToHashSet();
        var members = status.Members.Select(member => member.Name).ToHashSet();
        // The line of a host that is being fenced stands for its VMs.
        var fenced = status.Members.Where(member => member.FenceRequest is not null).Select(member => member.Name).ToList();
        var others = status.Vms.Where(vm => !fenced.Contains(vm.Host ?? ""));
        List<BlockedAction> all = [.. OfCluster(status), .. status.Members.SelectMany(OfHost), .. others.SelectMany(OfVm)];
        return [.. all, .. status.Refusals.Select(refusal => new BlockedAction(refusal.Subject, refusal.Because, Look(refusal.Subject)))];

        string Look(string subject)
        {
            if (vms.Contains(subject)) return $"actorha history --vm {subject}";
            return members.Contains(subject) ? $"actorha history --host {subject}" : "actorha status";
        }
    }

    private static IEnumerable<BlockedAction> OfCluster(StatusDto status)
    {
        if (!status.Quorate) yield return new(status.Member, $"decides nothing: {status.QuorateDetail}", "actorha doctor");
        else if (status.ConfigNumber == 0) yield return new(status.Cluster, "has no configuration", "actorha config apply FILE");
        if (status.Observing) yield return new(status.Cluster, "starts, stops and fences nothing in observe mode", "actorha protect");
        if (status.Stopped) yield return new(status.Cluster, "is stopped", "actorha cluster start");
        if (status.Maintenance.On)
            yield return new(status.Cluster, "starts, stops and fences nothing in maintenance", "actorha maintenance off");
    }

    private static IEnumerable<BlockedAction> OfHost(MemberDto host)
    {
        // Not "fence confirm": typed without a look at the machine, it can run a VM twice. The runbook says when it is safe.
        if (host.FenceRequest is { } request) yield return new(host.Name, request.Detail, "actorha alarm not-proven-off");
        else if (host is { Off: true, Verdict: not "alive" })
            yield return new(host.Name, "is off and takes no VMs", $"actorha power on {host.Name}");
        if (host.Protection is { Ready: false } fencing)
            yield return new(host.Name, $"{MemberStatusText.FencingOf(fencing)}: {fencing.Detail}", "actorha protection");
        if (host.Standby is { } who) yield return new(host.Name, $"was put in standby by {who}", $"actorha standby off {host.Name}");
    }

    private static IEnumerable<BlockedAction> OfVm(VmDto vm)
    {
        if (vm is { Wanted: true, State: VmState.Failed }) yield return new(vm.Name, vm.Reason, $"actorha vm start {vm.Name}");
        if (vm is { Wanted: true, State: VmState.Waiting }) yield return new(vm.Name, vm.Reason, $"actorha history --vm {vm.Name}");
    }
}

using ActorHa.Agent.Api;
using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Notifications;

/// <summary>
/// Recognises the alarms that an update, a self-test or a recovery causes on purpose. The status shows them, but they are notified only if
/// they outlast the procedure's time.
/// </summary>
public sealed class ExpectedAlarms(ClusterState s, View v, ClusterReadModel readModel)
{
    private static readonly TimeSpan RecoveryTakes = TimeSpan.FromHours(1);
    private static readonly VmName TestGuest = new(SelfTestRequest.Guest);

    private bool IsTesting => s.Config.Vms.ContainsKey(TestGuest) && Age(s.Vm(TestGuest).Since) < HostOutage.PlannedFor;

    private bool IsRecovering => !s.Lost.IsEmpty && Age(s.Restored) < RecoveryTakes;

    /// <summary>Whether a procedure explains this alarm.</summary>
    public bool Has(AlarmDto alarm)
    {
        if (alarm.Subject is not { } subject) return false;
        if (subject == TestGuest.Value) return IsTesting;
        var (kind, member) = (AlarmKinds.Named(alarm.Name), new MemberName(subject));
        if (kind == AlarmKind.SetMayStrike) return IsRecovering || IsUnderTest(member);
        // The subject names two members. A lost one has the old key from its boot until its join.
        if (kind == AlarmKind.HeartbeatKey) return IsRecovering && subject.Split(' ').Any(name => s.Lost.Contains(new(name)));
        // Without a QDevice, Proxmox VE loses its quorum with any node. A recovery lowers the vote of one that was lost.
        if (kind == AlarmKind.ProxmoxQuorum) return IsRecovering || s.Config.Hosts.Keys.Any(IsAwayOnPurpose);
        if (!kind.FollowsFromAbsence()) return false;
        if (IsRecovering && LostMembers.Of(s).Contains(member)) return true;
        var isOfFencing = kind is AlarmKind.NotProtected or AlarmKind.NotProvenOff;
        return IsUnderTest(member) || (!isOfFencing && new HostOutage(s, v, readModel, member).IsPlanned);
    }

    private bool IsAwayOnPurpose(MemberName host) => IsUnderTest(host) || new HostOutage(s, v, readModel, host).IsPlanned;

    /// <summary>Whether a host has gone away with nothing but the test guest, as when its cord is pulled for the test.</summary>
    private bool IsUnderTest(MemberName host)
    {
        if (!IsTesting || (s.Host(host).IsFit && v.Peer(host).IsHeard)) return false;
        var owned = s.Config.Vms.Keys.Where(vm => s.Owns(host, vm)).ToList();
        var lost = owned.Count > 0 ? owned : new HostOutage(s, v, readModel, host).Failover?.Vms.Select(start => start.Vm).ToList();
        return lost is [var only] && only == TestGuest;
    }

    private TimeSpan Age(long entry) => v.Wall - readModel.When(entry) ?? v.SinceLearned(entry);
}

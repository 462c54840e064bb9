using ActorHa.Core;

namespace ActorHa.World;

/// <summary>I5: a host that was fenced <c>max-fences</c> times in a <c>fence-window</c> is not readmitted automatically.</summary>
internal sealed class ReadmissionAudit(WorldModel world) : GuaranteeAudit(world, "I5")
{
    private readonly Dictionary<MemberName, int> _fences = [];

    internal override void OnEvent(ClusterState s, SimMember by, JournalEntry entry, Event e)
    {
        switch (e)
        {
            case HostFenced fenced when IsAFault(s, fenced): _fences[fenced.Host] = _fences.GetValueOrDefault(fenced.Host) + 1; break;
            case HostReleased { By: "time" } released when Uptime(released.Host) < s.Config.Timers.FenceWindow:
                Breach($"the fences of {released.Host} are forgotten though it was not healthy for the whole window");
                break;
            case HostReleased released: _fences[released.Host] = 0; break;
            case HostForgotten removed: _fences[removed.Host] = 0; break;
            case HostAdmitted admitted when _fences.GetValueOrDefault(admitted.Host) >= s.Config.Policies.MaxFences:
                Breach($"{admitted.Host} is admitted after {_fences[admitted.Host]} fences");
                break;
        }
    }

    internal override void OnEntriesLost()
    {
        if (Exempt(Exemption.LostEntries, _fences.Count > 0)) _fences.Clear();
    }

    /// <summary>Neither a person's order nor an orderly shutdown is a fault of the host.</summary>
    private static bool IsAFault(ClusterState s, HostFenced fenced)
    {
        var host = s.Host(fenced.Host);
        if (host.Request?.Number != fenced.Request) return false;
        var wasShutDown = fenced.WasShutDown && host.Leaving && !s.Vms.Keys.Any(vm => s.Owns(fenced.Host, vm));
        return !host.Request.Reason.IsByPerson() && !wasShutDown;
    }

    private TimeSpan Uptime(MemberName host) => (Now - World.Member(host).Machine.PoweredAt) * World.Member(host).Machine.ClockRate;
}

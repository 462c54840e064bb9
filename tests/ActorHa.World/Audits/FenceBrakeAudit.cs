using ActorHa.Core;

namespace ActorHa.World;

/// <summary>I4: hosts do not fence each other, and the cluster never powers more than half of them off.</summary>
internal sealed class FenceBrakeAudit(WorldModel world) : GuaranteeAudit(world, "I4")
{
    public void PoweredOff(SimMachine target)
    {
        var off = World.Hosts.Count(host => host.Machine == target || host.Machine.CutByFence);
        if (off * 2 > World.Hosts.Length) Breach($"{off} of {World.Hosts.Length} hosts have been powered off by the cluster");
    }

    internal override void OnEntry(ClusterState before, SimMember by, JournalEntry entry)
    {
        var requested = State.Config.Hosts.Keys.Select(State.Host).Where(host => host.IsClosed).ToList();
        var pending = requested.Count(host => host is { Joined.Number: > 0, Request: not { IsStalled: true } });
        if (!AreTooMany(requested.Count) || Exempt(Exemption.StalledFence, !AreTooMany(pending))) return;
        Breach($"{pending} of {World.Hosts.Length} hosts have a fence pending at once");
    }

    private bool AreTooMany(int fences) => fences > 1 && fences * 2 >= World.Hosts.Length;
}

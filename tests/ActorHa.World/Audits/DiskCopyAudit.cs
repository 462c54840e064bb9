using ActorHa.Core;

namespace ActorHa.World;

/// <summary>
/// Checks one disk of which each host has its own copy: ActorHa starts no guest on a copy that lacks writes (I8), and does not keep the
/// only guest from writing to a copy that has all (I9).
/// </summary>
internal sealed class DiskCopyAudit(WorldModel world, string disk)
{
    /// <summary>A host has looked at its disks, and recorded what it saw, within this time.</summary>
    private static readonly TimeSpan NoticedWithin = TimeSpan.FromSeconds(12);

    /// <summary>The handler asks every second, and the journal has followed a move or an adoption long before.</summary>
    private static readonly TimeSpan AllowedWithin = TimeSpan.FromSeconds(25);

    /// <summary>The hosts on whose copies an operator has accepted a loss, until a guest writes to one.</summary>
    private readonly HashSet<MemberName> _accepted = [];

    /// <summary>Writes that no agent has had the time to see, with how long that host's agent has watched them.</summary>
    private (SimMember Host, SimProcess Process, TimeSpan Watched)? _unseen;

    /// <summary>From when to when a working agent has left the guest's writes suspended.</summary>
    private (Instant Since, Instant Until) _suspended;

    /// <summary>Whether all copies have every write.</summary>
    public bool AreAlike { get; private set; }

    /// <summary>See <see cref="_accepted"/>.</summary>
    public void Accepted(MemberName host) => _accepted.Add(host);

    /// <summary>
    /// A copy has fallen behind, and nothing has made that wait for an entry: a disk has failed, or people have started the guest.
    /// </summary>
    public void OnlyItsAgentSees(SimMember host, SimProcess process) => _unseen = (host, process, TimeSpan.Zero);

    /// <summary>A guest has written to a copy that lacks writes. Where people have started it, that is their decision.</summary>
    public void WroteToAnOldCopy(SimMember host, SimProcess process)
    {
        var isOurs = process.Definition.Length > 0 && !process.Guest.CameByMigration;
        if (isOurs && !_accepted.Contains(host.Name) && !world.Audit.Exempt(Exemption.WritesNotYetSeen, _unseen is not null))
            world.Audit.Breach("I8", $"{process.Vm} on {host.Name} writes to a copy of {disk} that lacks writes");
        _accepted.Clear();
        if (!isOurs) OnlyItsAgentSees(host, process);
    }

    /// <summary>The only guest waits for the handler, on a copy that has every write.</summary>
    public void IsSuspended(SimMember host, SimProcess process)
    {
        var (s, now) = (world.Journal.State, world.Time.Now);
        // After a divergence a person decides. A guest without permission may be refused.
        var mayWait = DrbdCopies.Of(s, disk) is { Peer: PeerCopy.Diverged } || !s.Owns(host.Name, process.Vm) || !s.Vm(process.Vm).Active;
        if (mayWait || !IsWatched(host, process)) return;
        _suspended = (now - _suspended.Until > TimeSpan.FromSeconds(1) ? now : _suspended.Since, now);
        if (now - _suspended.Since > AllowedWithin)
            world.Audit.Breach("I9", $"the writes of {process.Vm} on {host.Name} stay suspended, although its copy of {disk} has all");
    }

    /// <summary>Time has passed.</summary>
    /// <param name="step">How much.</param>
    /// <param name="areAlike">All copies have every write now.</param>
    public void Tick(TimeSpan step, bool areAlike)
    {
        AreAlike = areAlike;
        if (_unseen is not var (host, process, watched)) return;
        watched = IsWatched(host, process) ? watched + step : TimeSpan.Zero;
        _unseen = areAlike || watched > NoticedWithin ? null : (host, process, watched);
    }

    private bool IsWatched(SimMember host, SimProcess process)
    {
        var s = world.Journal.State;
        return host is { Mind: { View.Quorate: true, ReadOnly: null } mind, MindStuck: false }
            && mind.State.Index == s.Index && s.Host(host.Name).Boot == host.Machine.Boot && !world.Journal.Faults.ContainsKey(host.Name)
            && host.Machine.Has(process) && s.Config.Vms.ContainsKey(process.Vm) && Wellness.WhyNot(world, host) is null;
    }
}

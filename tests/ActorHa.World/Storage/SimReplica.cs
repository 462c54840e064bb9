using ActorHa.Core;

namespace ActorHa.World;

/// <summary>
/// A DRBD 8.4 resource on the first two hosts, with protocol C. Its behaviour is that of the kernel's drivers/block/drbd (drbd_set_role,
/// conn_try_outdate_peer and sanitize_state). Each side notices a lost link by itself, after some seconds.
/// </summary>
public sealed class SimReplica
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(250), LongestPing = TimeSpan.FromSeconds(8);

    private readonly WorldModel _world;
    private readonly SimReplicaSide[] _sides;
    private Instant _syncedAt;

    /// <param name="world">The world.</param>
    /// <param name="name">The resource, and the disk in a definition.</param>
    /// <param name="isGuarded">It has <c>fencing resource-and-stonith</c> and ActorHa's handler.</param>
    public SimReplica(WorldModel world, string name, bool isGuarded)
    {
        (_world, Name, IsGuarded, _sides) = (world, name, isGuarded, [new(world.Hosts[0]), new(world.Hosts[1])]);
        Audit = new(world, name);
        world.Time.After(Step, Tick);
    }

    public string Name { get; }

    public bool IsGuarded { get; }

    /// <summary>Its own cable is pulled. The link also needs the network between the hosts.</summary>
    public bool IsCut { get; set; }

    /// <summary>It has <c>allow-two-primaries</c>, so ActorHa never demotes it.</summary>
    public bool AllowsTwoPrimaries { get; set; }

    /// <summary>Hosts whose configuration file does not name ActorHa's handler.</summary>
    public HashSet<SimMember> WithoutHandler { get; } = [];

    internal DiskCopyAudit Audit { get; }

    private bool IsLinked => !IsCut && _sides.All(side => side.KernelRuns) && _world.Network.Linked(_sides[0].Host, _sides[1].Host);

    /// <summary>What <c>drbdsetup</c> says on a host; null if it has no copy.</summary>
    public ReplicaCopy? CopyOn(SimMember host) => SideOf(host) is { } side
        ? new(Name)
        {
            IsPrimary = side.IsPrimary,
            IsUsable = side.IsComplete,
            IsUpToDate = side.IsComplete && side.IsUpToDate,
            IsPeerUpToDate = side.IsConnected && side.SeesPeerUpToDate,
            IsPeerPrimary = side.IsConnected && side.SeesPeerPrimary,
            IsGuarded = IsGuarded && !WithoutHandler.Contains(host),
            IsSuspended = side.IsSuspended,
            Detail = side.Detail,
        }
        : null;

    /// <summary>Whether a write on this host would complete.</summary>
    public bool TakesWritesOn(SimMember host) => SideOf(host) is { } side && TakesWrites(side);

    /// <summary><c>drbdadm primary</c>. The answer does not come if the host loses its power.</summary>
    public void Promote(SimMember host, Action<bool> then)
    {
        Follow();
        var side = SideOf(host)!;
        // It pings its peer first.
        if (!side.IsPrimary && side.IsConnected && !IsLinked) side.Disconnect();
        if (side.IsPrimary || !side.IsComplete || IsBarredByPeer(side)) then(side.IsPrimary);
        else if (side.IsConnected || !IsGuarded || side.KnowsPeerOutdated) Become(true);
        else FencePeer(side, Become);

        void Become(bool isAllowed)
        {
            if (isAllowed && !IsBarredByPeer(side)) (side.IsPrimary, side.IsUpToDate) = (true, true);
            Follow();
            then(side.IsPrimary);
        }
    }

    /// <summary><c>drbdadm primary --force</c> by a person, on a host without its peer.</summary>
    public void Force(SimMember host)
    {
        if (SideOf(host) is not { IsComplete: true, IsConnected: false, KernelRuns: true } side) return;
        (side.IsPrimary, side.IsUpToDate, side.KnowsPeerOutdated, side.IsSuspended) = (true, true, true, false);
    }

    /// <summary>What ActorHa's driver does after a stop.</summary>
    public void Demote(SimMember host)
    {
        if (!AllowsTwoPrimaries) DemoteByHand(host);
    }

    /// <summary><c>drbdadm secondary</c>, which fails while a process has it open.</summary>
    public void DemoteByHand(SimMember host)
    {
        if (SideOf(host) is { } side && !UsersOn(side).Any()) (side.IsPrimary, side.IsSuspended) = (false, false);
        Follow();
    }

    /// <summary>The disk below a copy fails, and DRBD detaches it (<c>on-io-error detach</c>). The other copy must have all data.</summary>
    public void Detach(SimMember host)
    {
        if (SideOf(host) is { } side && Other(side).IsComplete) side.IsDiskless = true;
        Follow();
    }

    /// <summary>The disk works again, with the data that it had. DRBD could not mark it as old.</summary>
    public void Attach(SimMember host)
    {
        if (SideOf(host) is not { IsDiskless: true } side) return;
        // A Primary without its peer takes no disk with older data than it has served (drbd_adm_attach). People try again.
        if (side is { IsPrimary: true, IsConnected: false, HasAllWrites: false })
        {
            _world.Time.After(LongestPing, () => Attach(host));
            return;
        }
        (side.IsDiskless, side.IsUpToDate) = (false, side.IsConnected || !IsGuarded);
        if (side.IsConnected && !side.HasAllWrites) Synchronise(side);
    }

    private SimReplicaSide? SideOf(SimMember host) => Array.Find(_sides, side => side.Host == host)?.InPresentBoot(IsGuarded);

    private SimReplicaSide Other(SimReplicaSide side) => _sides[0] == side ? _sides[1] : _sides[0];

    private bool IsBarredByPeer(SimReplicaSide side) => !AllowsTwoPrimaries && side.IsConnected && Other(side).IsPrimary;

    private bool TakesWrites(SimReplicaSide side) =>
        side is { IsPrimary: true, IsSuspended: false } && (side.IsComplete || (side.IsConnected && Other(side).IsComplete));

    private IEnumerable<SimProcess> UsersOn(SimReplicaSide side) =>
        side.Host.Machine.Processes.Where(process => _world.Storage.DisksOf(process).Has(Name));

    private void Tick()
    {
        Follow();
        foreach (var side in _sides.Where(side => side.Host.Machine.Runs))
        {
            if (UsersOn(side).FirstOrDefault(process => process.Guest.IsExecuting) is not { } process) continue;
            if (!side.IsPrimary) PromoteByHand(side);
            else if (TakesWrites(side)) Write(side, process);
            var isHeldBack = side is { IsSuspended: true, HasAllWrites: true, IsComplete: true } && !WithoutHandler.Contains(side.Host);
            if (isHeldBack && !UsersOn(Other(side)).Any()) Audit.IsSuspended(side.Host, process);
        }
        Audit.Tick(Step, areAlike: _sides.All(side => side is { HasAllWrites: true, IsConnected: true, IsComplete: true }) && IsLinked);
        _world.Time.After(Step, Tick);
    }

    /// <summary>Whoever has started a guest without ActorHa also has to promote its disk.</summary>
    private void PromoteByHand(SimReplicaSide side)
    {
        if (side.IsPromoting && side.Host.Mind is not null) return;
        side.IsPromoting = true;
        if (IsLinked) DemoteByHand(Other(side).Host);
        Promote(side.Host, _ => side.Host.Hypervisor.Later(TimeSpan.FromSeconds(2), () => side.IsPromoting = false));
    }

    /// <summary>A write waits for a peer that is lost until this side has noticed that.</summary>
    private void Write(SimReplicaSide side, SimProcess process)
    {
        if (side.IsConnected && !IsLinked) return;
        var other = Other(side);
        var read = side.IsComplete ? side : other;
        if (!read.HasAllWrites) Audit.WroteToAnOldCopy(side.Host, process);
        var reachesOther = side.IsConnected && !other.IsDiskless;
        // Only the handler makes a lone write wait for an entry.
        var isNews = (other.HasAllWrites && !reachesOther) || (side.HasAllWrites && side.IsDiskless);
        if (isNews && (side.IsConnected || process.Definition.Length == 0)) Audit.OnlyItsAgentSees(side.Host, process);
        read.HasAllWrites = true;
        if (side.IsDiskless) side.HasAllWrites = false;
        if (!reachesOther) other.HasAllWrites = false;
    }

    private void Follow()
    {
        foreach (var side in _sides) side.InPresentBoot(IsGuarded);
        if (IsLinked && !_sides.All(side => side.IsConnected)) Connect();
        if (IsLinked && _sides.All(side => side.IsConnected))
        {
            foreach (var side in _sides)
            {
                var isSynced = side.IsInconsistent && !side.IsDiskless && Other(side).IsComplete && _world.Time.Now >= _syncedAt;
                if (isSynced) (side.IsInconsistent, side.HasAllWrites) = (false, Other(side).HasAllWrites);
                side.NoticesAt = null;
            }
            foreach (var side in _sides) (side.SeesPeerPrimary, side.SeesPeerUpToDate) = (Other(side).IsPrimary, Other(side).IsComplete);
            return;
        }
        foreach (var side in _sides.Where(side => side.IsConnected && side.KernelRuns))
        {
            if (_world.Time.Now < (side.NoticesAt ??= _world.Time.Now + _world.UpTo(LongestPing))) continue;
            side.Disconnect();
            if (side.IsPrimary && IsGuarded) Suspend(side);
        }
    }

    private void Connect()
    {
        var target = Array.Find(_sides, side => !side.HasAllWrites || side.IsInconsistent);
        // DRBD stays apart rather than overwrite a Primary. An operator demotes one that no guest uses.
        if (target is { IsPrimary: true, IsDiskless: false } || _sides.All(side => side.IsPrimary))
        {
            var unused = _sides.Where(side => side.IsPrimary && !side.IsConnected && !UsersOn(side).Any());
            foreach (var side in unused.Where(side => (target ?? side) == side)) (side.IsPrimary, side.IsSuspended) = (false, false);
            return;
        }
        // It refuses a peer whose data is older than what a Primary without a disk has served (receive_uuids).
        if (target is not null && Other(target).IsDiskless) return;
        foreach (var side in _sides) side.Connect();
        if (target is { IsDiskless: false }) Synchronise(target);
    }

    private void Synchronise(SimReplicaSide target) =>
        (target.IsInconsistent, _syncedAt) = (true, _world.Time.Now + _world.UpTo(LongestPing));

    private void Suspend(SimReplicaSide side)
    {
        var link = side.Links;
        side.IsSuspended = true;
        Ask();

        void Ask() => FencePeer(side, isAllowed =>
        {
            if (side.Links != link || !side.IsSuspended) return;
            if (isAllowed) side.IsSuspended = false;
            else side.Host.Hypervisor.Later(TimeSpan.FromSeconds(1), Ask);
        });
    }

    /// <summary>The kernel ignores an answer that comes after the next connection.</summary>
    private void FencePeer(SimReplicaSide side, Action<bool> then)
    {
        var (link, isAnswered) = (side.Links, false);
        var isAsked = side.Host.Mind is not null && !WithoutHandler.Contains(side.Host);
        side.Host.Hypervisor.Later(isAsked ? TimeSpan.FromSeconds(15) : Step, () => Answer(false));
        if (isAsked) side.Host.Ask(new ClaimReplica(CopyOn(side.Host)!, "drbd"), answer => Answer(answer.Accepted));

        void Answer(bool isAccepted)
        {
            if (isAnswered) return;
            isAnswered = true;
            isAccepted &= side.Links == link;
            side.KnowsPeerOutdated |= isAccepted;
            then(isAccepted);
        }
    }
}

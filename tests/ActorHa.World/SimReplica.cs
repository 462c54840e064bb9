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
    private readonly Side[] _sides;
    private Instant _syncedAt;

    /// <summary>An operator has accepted a loss, or has caused it. That lasts until both copies are the same again.</summary>
    private bool _isExcused;

    /// <param name="world">The world.</param>
    /// <param name="name">The resource, and the disk in a definition.</param>
    /// <param name="isGuarded">It has <c>fencing resource-and-stonith</c> and ActorHa's handler.</param>
    public SimReplica(WorldModel world, string name, bool isGuarded)
    {
        (_world, Name, IsGuarded, _sides) = (world, name, isGuarded, [new(world.Hosts[0]), new(world.Hosts[1])]);
        world.Time.After(Step, Tick);
    }

    public string Name { get; }

    public bool IsGuarded { get; }

    /// <summary>Its own cable is pulled. The link also needs the network between the hosts.</summary>
    public bool IsCut { get; set; }

    private bool IsLinked => !IsCut && _sides.All(side => side.KernelRuns) && _world.Network.Linked(_sides[0].Host, _sides[1].Host);

    /// <summary>What <c>drbdsetup</c> says on a host; null if it has no copy.</summary>
    public ReplicaCopy? CopyOn(SimMember host) => SideOf(host) is { } side
        ? new(Name)
        {
            IsPrimary = side.IsPrimary,
            IsUsable = !side.IsInconsistent,
            IsUpToDate = !side.IsInconsistent && side.IsUpToDate,
            IsPeerUpToDate = side.IsConnected && side.SeesPeerUpToDate,
            IsPeerPrimary = side.IsConnected && side.SeesPeerPrimary,
            IsGuarded = IsGuarded,
            Detail = side.IsInconsistent ? "Inconsistent" : side.IsConnected ? "connected" : "not connected",
        }
        : null;

    /// <summary><c>drbdadm primary</c>. The answer does not come if the host loses its power.</summary>
    public void Promote(SimMember host, Action<bool> then)
    {
        Follow();
        var side = SideOf(host)!;
        // It pings its peer first.
        if (!side.IsPrimary && side.IsConnected && !IsLinked) side.Disconnect();
        if (side.IsPrimary || side.IsInconsistent || (side.IsConnected && Other(side).IsPrimary)) then(side.IsPrimary);
        else if (side.IsConnected || !IsGuarded || side.KnowsPeerOutdated) Become(true);
        else FencePeer(side, Become);

        void Become(bool isAllowed)
        {
            if (isAllowed && !(side.IsConnected && Other(side).IsPrimary)) (side.IsPrimary, side.IsUpToDate) = (true, true);
            Follow();
            then(side.IsPrimary);
        }
    }

    /// <summary><c>drbdadm secondary</c>, which fails while a process has it open.</summary>
    public void Demote(SimMember host)
    {
        if (SideOf(host) is { } side && !UsersOn(side).Any()) (side.IsPrimary, side.IsSuspended) = (false, false);
        Follow();
    }

    /// <summary>See <see cref="_isExcused"/>.</summary>
    internal void Excuse() => _isExcused = true;

    private Side? SideOf(SimMember host) => Array.Find(_sides, side => side.Host == host)?.InPresentBoot(IsGuarded);

    private Side Other(Side side) => _sides[0] == side ? _sides[1] : _sides[0];

    private IEnumerable<SimProcess> UsersOn(Side side) =>
        side.Host.Machine.Processes.Where(process => _world.Storage.DisksOf(process).Has(Name));

    private void Tick()
    {
        Follow();
        foreach (var side in _sides.Where(side => side.Host.Machine.Runs && UsersOn(side).Any(process => process.Guest.IsExecuting)))
        {
            if (!side.IsPrimary) PromoteByHand(side);
            else if (!side.IsSuspended && !side.IsConnected) WriteAlone(side);
        }
        _world.Time.After(Step, Tick);
    }

    /// <summary>Whoever has started a guest without ActorHa also has to promote its disk.</summary>
    private void PromoteByHand(Side side)
    {
        if (side.IsPromoting && side.Host.Mind is not null) return;
        side.IsPromoting = true;
        _isExcused |= !IsGuarded;
        if (IsLinked) Demote(Other(side).Host);
        Promote(side.Host, _ => side.Host.Hypervisor.Later(TimeSpan.FromSeconds(2), () => side.IsPromoting = false));
    }

    private void WriteAlone(Side side)
    {
        if (!side.HasAllWrites && !_isExcused) _world.Audit.Breach("I8", $"{side.Host.Name} writes to a copy of {Name} that lacks writes");
        (side.HasAllWrites, Other(side).HasAllWrites) = (true, false);
    }

    private void Follow()
    {
        foreach (var side in _sides) side.InPresentBoot(IsGuarded);
        if (IsLinked && !_sides.All(side => side.IsConnected)) Connect();
        if (IsLinked && _sides.All(side => side.IsConnected))
        {
            foreach (var side in _sides)
            {
                if (side.IsInconsistent && _world.Time.Now >= _syncedAt) (side.IsInconsistent, side.HasAllWrites) = (false, true);
                side.NoticesAt = null;
            }
            foreach (var side in _sides) (side.SeesPeerPrimary, side.SeesPeerUpToDate) = (Other(side).IsPrimary, !Other(side)
                .IsInconsistent);
            _isExcused &= !IsGuarded
                || _sides.Any(side => side.IsInconsistent)
                || Replicas.Of(_world.Journal.State, Name)?.Peer != PeerCopy.Current;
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
        if (target is { IsPrimary: true } || _sides.All(side => side.IsPrimary))
        {
            foreach (
                var side in _sides.Where(side => !UsersOn(side).Any() && side.IsPrimary && !side.IsConnected && (target ?? side) == side))
                side.IsPrimary = false;
            return;
        }
        foreach (var side in _sides)
            (side.IsConnected, side.IsSuspended, side.KnowsPeerOutdated, side.IsUpToDate, side.Links) = (
                true, false, false, true, side.Links + 1);
        if (target is not null) (target.IsInconsistent, _syncedAt) = (true, _world.Time.Now + _world.UpTo(LongestPing));
    }

    private void Suspend(Side side)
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
    private void FencePeer(Side side, Action<bool> then)
    {
        var (link, isAnswered) = (side.Links, false);
        side.Host.Hypervisor.Later(side.Host.Mind is null ? Step : TimeSpan.FromSeconds(15), () => Answer(false));
        if (side.Host.Mind is not null) side.Host.Ask(new ClaimReplica(CopyOn(side.Host)!, "drbd"), answer => Answer(answer.Accepted));

        void Answer(bool isAccepted)
        {
            if (isAnswered) return;
            isAnswered = true;
            isAccepted &= side.Links == link;
            side.KnowsPeerOutdated |= isAccepted;
            then(isAccepted);
        }
    }

    private sealed class Side(SimMember host)
    {
        private BootId? _boot;

        public SimMember Host => host;

        public bool KernelRuns => host.Machine is { Powered: true, Booted: true } machine && (!machine.Frozen || machine.KernelLives);

        /// <summary>It has every write that a guest has seen completed.</summary>
        public bool HasAllWrites { get; set; } = true;

        public bool IsPrimary { get; set; }

        public bool IsPromoting { get; set; }

        public bool IsConnected { get; set; }

        public bool IsSuspended { get; set; }

        public bool IsUpToDate { get; set; }

        public bool IsInconsistent { get; set; }

        public bool KnowsPeerOutdated { get; set; }

        public bool SeesPeerPrimary { get; set; }

        public bool SeesPeerUpToDate { get; set; }

        /// <summary>How often it has connected.</summary>
        public int Links { get; set; }

        public Instant? NoticesAt { get; set; }

        public void Disconnect() => (IsConnected, NoticesAt) = (false, null);

        /// <summary>A boot attaches it as a Secondary. With a fencing policy it is then only Consistent.</summary>
        public Side InPresentBoot(bool isGuarded)
        {
            BootId? boot = host.Machine.Powered ? host.Machine.Boot : null;
            if (boot == _boot) return this;
            (_boot, IsPrimary, IsPromoting, IsSuspended, IsUpToDate) = (boot, false, false, false, !isGuarded || KnowsPeerOutdated);
            Disconnect();
            return this;
        }
    }
}

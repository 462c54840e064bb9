using ActorHa.Core;

namespace ActorHa.World;

/// <summary>
/// The links among the members, each direction by itself: latency, loss, duplication, spikes (and with them reordering),
/// cuts. Connections (etcd, probes) need both directions; a datagram needs its own.
/// </summary>
public sealed class Network(WorldModel world, Random random)
{
    private readonly bool[,] _cut = new bool[world.Size, world.Size];
    private readonly LinkTrouble?[,] _trouble = new LinkTrouble?[world.Size, world.Size];
    private readonly bool[,] _secondCut = new bool[world.Size, world.Size];
    private readonly Instant?[,] _lastCut = new Instant?[world.Size, world.Size];
    private readonly bool[] _cutFromChassis = new bool[world.Size];
    private (SimMember From, SimMember To)? _holding;
    private Action? _held;

    /// <summary>The name of the second link, where a site has one.</summary>
    public const string Second = "second";

    /// <summary>The round trip that a witness's line adds.</summary>
    public TimeSpan WitnessRoundTrip { get; set; }

    /// <summary>The round trip that the distance between two members adds.</summary>
    public TimeSpan Distance(SimMember a, SimMember b) => a.IsHost == b.IsHost ? TimeSpan.Zero : WitnessRoundTrip;

    /// <summary>Cuts one direction of the main link, or mends it.</summary>
    public void Cut(SimMember from, SimMember to, bool cut = true) => _cut[from.Number, to.Number] = cut;

    /// <summary>The same for the second link.</summary>
    public void CutSecond(SimMember from, SimMember to, bool cut = true) => _secondCut[from.Number, to.Number] = cut;

    /// <summary>Cuts a member's cable to one link, or plugs it in again. The chassis is on the main link.</summary>
    public void Unplug(SimMember member, string link, bool cut = true)
    {
        var cuts = link == Second ? _secondCut : _cut;
        foreach (var other in world.Members.Where(other => other != member))
            cuts[member.Number, other.Number] = cuts[other.Number, member.Number] = cut;
        if (link != Second) CutChassis(member, cut);
    }

    /// <summary>Lets a member's cable to the main link only receive. <see cref="Unplug"/> mends that too.</summary>
    public void Mute(SimMember member)
    {
        foreach (var other in world.Members.Where(other => other != member)) Cut(member, other);
        CutChassis(member);
    }

    /// <summary>Cuts all links between these members and the others, or restores them.</summary>
    public void Separate(IReadOnlyCollection<SimMember> side, bool cut = true)
    {
        foreach (var a in side)
            foreach (var b in world.Members.Except(side))
                _cut[a.Number, b.Number] = _cut[b.Number, a.Number] = _secondCut[a.Number, b.Number] = _secondCut[b.Number, a.Number] = cut;
    }

    /// <summary>Cuts a member from the chassis, or mends that.</summary>
    public void CutChassis(SimMember member, bool cut = true) => _cutFromChassis[member.Number] = cut;

    /// <summary>Makes one direction of a link bad; null = good again.</summary>
    public void Trouble(SimMember from, SimMember to, LinkTrouble? trouble) => _trouble[from.Number, to.Number] = trouble;

    /// <summary>The next datagram of that way stays somewhere on the way, until it is released.</summary>
    public void HoldNext(SimMember from, SimMember to) => _holding = (from, to);

    /// <summary>What stayed on the way arrives; false where nothing did.</summary>
    public bool ReleaseHeld()
    {
        var held = _held;
        _held = null;
        held?.Invoke();
        return held is not null;
    }

    /// <summary>Everything is mended.</summary>
    public void Heal()
    {
        Array.Clear(_cut);
        Array.Clear(_secondCut);
        Array.Clear(_trouble);
        Array.Clear(_cutFromChassis);
    }

    /// <summary>Whether any link is bad (cuts aside).</summary>
    public bool AnyTrouble
    {
        get
        {
            foreach (var t in _trouble)
                if (t is not null) return true;
            return false;
        }
    }

    /// <summary>Whether a link of this member is bad in either direction (cuts aside).</summary>
    public bool HasTrouble(SimMember member)
    {
        for (var other = 0; other < world.Size; other++)
            if (_trouble[member.Number, other] is not null || _trouble[other, member.Number] is not null) return true;
        return false;
    }

    /// <summary>Datagrams pass that way.</summary>
    public bool Passes(SimMember from, SimMember to, string link = LinkConfig.Main) =>
        !(link == Second ? _secondCut : _cut)[from.Number, to.Number];

    /// <summary>Connections pass both ways, each by its sender's route.</summary>
    public bool Linked(SimMember a, SimMember b) => Passes(a, b, a.Links.RouteTo(b)) && Passes(b, a, b.Links.RouteTo(a));

    /// <summary>Whether a datagram was lost that way within this time, because the main link was cut.</summary>
    public bool WasCutWithin(SimMember from, SimMember to, TimeSpan time) => world.Time.Now - _lastCut[from.Number, to.Number] < time;

    /// <summary>The member reaches the chassis.</summary>
    public bool ReachesChassis(SimMember member) => !_cutFromChassis[member.Number];

    /// <summary>One way through a good network.</summary>
    public TimeSpan Latency() => TimeSpan.FromMicroseconds(random.Next(200, 1500));

    /// <summary>One way of a connection: loss shows as the delay of a retransmission.</summary>
    public TimeSpan Latency(SimMember from, SimMember to) => _trouble[from.Number, to.Number] is { } t
        ? Latency() + Spike(t) + (random.NextDouble() < t.Loss ? TimeSpan.FromMilliseconds(200) : TimeSpan.Zero)
        : Latency();

    /// <summary>Sends a datagram; it may be lost, doubled, late.</summary>
    public void Send(SimMember from, SimMember to, Datagram datagram, string link = LinkConfig.Main)
    {
        if (!Passes(from, to)) _lastCut[from.Number, to.Number] = world.Time.Now;
        if (!Passes(from, to, link)) return;
        if (_holding is { } h && h == (from, to)) { Hold(to, datagram); return; }
        var trouble = _trouble[from.Number, to.Number];
        if (trouble is not null && random.NextDouble() < trouble.Loss) return;
        Deliver(from, to, datagram, trouble, link);
        if (trouble is not null && random.NextDouble() < trouble.Doubled) Deliver(from, to, datagram, trouble, link);
    }

    private void Hold(SimMember to, Datagram datagram)
    {
        datagram.Leaves();
        (_holding, _held) = (null, () => to.Heart.Arrives(datagram, LinkConfig.Main));
    }

    private void Deliver(SimMember from, SimMember to, Datagram datagram, LinkTrouble? trouble, string link)
    {
        var delay = Latency() + (Distance(from, to) / 2);
        if (trouble is not null)
        {
            delay += Spike(trouble);
            if (random.NextDouble() < trouble.Damaged) datagram = datagram.Damage(random);
        }
        datagram.Leaves();
        world.Time.After(delay, () =>
        {
            if (Passes(from, to, link))
            {
                from.LastSignAt = world.Time.Now;
                to.Heart.Arrives(datagram, link);
            }
            datagram.Arrived();
        });
    }

    private TimeSpan Spike(LinkTrouble t) => random.NextDouble() < t.SpikeChance ? t.Spike * random.NextDouble() : TimeSpan.Zero;
}

/// <summary>How bad one direction of a link is.</summary>
/// <param name="Loss">Chance that a datagram is lost.</param>
/// <param name="Doubled">Chance that it comes twice.</param>
/// <param name="SpikeChance">Chance that it is late.</param>
/// <param name="Spike">Longest lateness; what is late is overtaken.</param>
/// <param name="Damaged">Chance that one bit of it flips.</param>
public sealed record LinkTrouble(double Loss, double Doubled, double SpikeChance, TimeSpan Spike, double Damaged)
{
    /// <summary>Case 14: what may fence nobody: 30 % loss, late, doubled, overtaken.</summary>
    public static readonly LinkTrouble Documented = new(0.3, 0.05, 0.1, TimeSpan.FromMilliseconds(120), 0.01);

    /// <summary>What a story says of the links.</summary>
    public static LinkTrouble? Of(LinkWeather weather) => weather switch
    {
        LinkWeather.Jitter => Documented,
        LinkWeather.Spikes => new(0, 0.2, 0.2, TimeSpan.FromSeconds(2), 0),
        LinkWeather.Damaged => new(0, 0, 0, TimeSpan.Zero, 0.5),
        _ => null,
    };
}

/// <summary>How the links are in a story.</summary>
public enum LinkWeather
{
    /// <summary>Nothing is wrong with them.</summary>
    Good,

    /// <summary>The documented worst that fences nobody.</summary>
    Jitter,

    /// <summary>Nothing is lost, but a fifth comes up to 2 s late and a fifth twice: overtaken.</summary>
    Spikes,

    /// <summary>Of half of all datagrams one bit flips.</summary>
    Damaged,
}

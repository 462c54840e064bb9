using ActorHa.Core;

namespace ActorHa.World;

/// <summary>
/// The room that is left for the journal. One member whose database has reached its quota stops the writes of all, at once and by name;
/// each member learns the figures of all with its pulses.
/// </summary>
public sealed class SimJournalSpace(WorldModel world)
{
    /// <summary>From this part of a quota on the agent calls a database nearly full.</summary>
    private const double Scarce = 0.8;

    /// <summary>Writes of one member that a full store refuses within a second. Each is one for every disk all the same.</summary>
    private const int MostRefused = 20;

    private readonly double[] _used = new double[world.Size];
    private readonly int[] _refused = new int[world.Size];
    private readonly Instant[] _second = new Instant[world.Size];

    /// <summary>No member takes a write.</summary>
    public bool IsFull { get; private set; }

    /// <summary>Why there is little room left, as the agent says it; empty = there is enough.</summary>
    public string WhyScarce { get; private set; } = "";

    /// <summary>So large a part of its quota a member's database has now.</summary>
    public void Fill(SimMember member, double part)
    {
        if (!member.IsVoter) return;
        _used[member.Number] = part;
        var (most, who) = _used.Select((used, number) => (used, number)).Max();
        IsFull = most >= 1;
        var name = world.Members[who].Name;
        WhyScarce = most < Scarce ? "" : FormattableString.Invariant($"etcd's database on {name} uses {most * 100:0} % of its quota");
    }

    /// <summary>There is room everywhere.</summary>
    public void Heal()
    {
        foreach (var member in world.Members) Fill(member, 0);
    }

    /// <summary>I6: a write is refused. Who sends it again as fast as it is refused fills the disks with what nobody wants.</summary>
    internal void Refuse(SimMember by)
    {
        var now = world.Time.Now;
        if (now - _second[by.Number] > TimeSpan.FromSeconds(1)) (_second[by.Number], _refused[by.Number]) = (now, 0);
        if (++_refused[by.Number] != MostRefused) return;
        world.Audit.Breach("I6", $"{by.Name} writes {MostRefused} times in a second into a journal that is full");
    }
}

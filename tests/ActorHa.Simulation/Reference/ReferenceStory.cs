using System.Diagnostics;
using System.Text;
using ActorHa.Simulation.Everyday;
using ActorHa.Simulation.Watching;
using ActorHa.World;
using static System.Globalization.CultureInfo;

namespace ActorHa.Simulation.Reference;

/// <summary>
/// A plan on a reference site is written as a story, and the search plays that text. So a finding can be played again from its text alone.
/// This class adds the commands <c>site</c>, <c>fault</c>, <c>event</c>, <c>expect recovery</c> and <c>expect no-worse</c> to those of
/// any story.
/// </summary>
public sealed class ReferenceStory : IStoryCommands
{
    /// <summary>After a boot, the members listen for a minute before they decide as usual.</summary>
    private const double RestOfStartupGrace = 45;

    private readonly List<Action> _openFaults = [], _damages = [];
    private readonly List<Fault> _events = [];
    private readonly RuleCoverage _coverage = new();
    private ReferenceSite? _site;
    private SiteWatch? _watch;
    private Liveness? _liveness;
    private int _seed;

    /// <summary>A player that knows these commands too.</summary>
    public static Player NewPlayer() => new() { MoreCommands = new ReferenceStory() };

    /// <summary>A plan's text.</summary>
    public static string Of(Plan plan)
    {
        var members = SiteSize.Two.Hosts.AddRange(SiteSize.Two.Witnesses);
        var text = new StringBuilder();
        var now = 0.0;
        text.AppendJoin(' ', ["site", plan.Reference!.Name, $"{plan.Seed}", .. plan.Reference.Options]).Append('\n');
        if (plan.IsComparison)
        {
            foreach (var one in plan.Faults)
                text.Append(InvariantCulture, $"event {members[one.Member]} {one.At:0.#} {one.For:0.#} {one.Kind}\n");
            return text.Append(InvariantCulture, $"expect no-worse\n{Player.Bar}\n").ToString();
        }

        foreach (var fault in plan.Faults)
        {
            RunUntil(fault.At);
            text.Append(InvariantCulture, $"fault {members[fault.Member]} {fault.For:0.##} {fault.Salt} {fault.Kind}\n");
        }

        RunUntil(plan.Safety);
        var lost = plan.Fate == Fate.Healed ? "" : $" with {members[plan.Others.Single()]} {plan.Fate.ToString().ToLowerInvariant()}";
        return text.Append(InvariantCulture, $"expect recovery{lost}\n{Player.Bar}\n").ToString();

        void RunUntil(double second)
        {
            if (second > now) text.Append(InvariantCulture, $"run {second - now:0.##}\n");
            now = second;
        }
    }

    /// <summary>Plays a plan's text, perhaps without granting one exemption.</summary>
    public static RunResult Play(Plan plan, Exemption? withheld = null)
    {
        var began = Stopwatch.GetTimestamp();
        var story = new ReferenceStory();
        var player = new Player { MoreCommands = story, Withheld = withheld };
        var breach = Run.FindingOf(() => player.World, () => player.Play(Of(plan)));
        var liveness = story._liveness ?? new(player.World, plan);
        return new(plan, breach, player.World, liveness, Stopwatch.GetElapsedTime(began)) { ActingRules = story._coverage.Acting };
    }

    /// <inheritdoc/>
    public WorldModel CreateWorld(ScenarioLine site) => new((int)site.Number(2), Cadence.Agent);

    /// <inheritdoc/>
    public void Boot(WorldModel world, ScenarioLine site)
    {
        _seed = (int)site.Number(2);
        _site = new(site[1], [.. site.Rest[2..]]);
        _coverage.Follow(world);
        _site.Boot(world, _seed);
        _watch = SiteWatch.Follow(world, _site.Definition);
    }

    /// <inheritdoc/>
    public bool Do(WorldModel world, ScenarioLine line)
    {
        if (line[0] == "fault") Begin(world, line);
        else if (line[0] == "event") _events.Add(new(line.Number(2), NameIn(line), line.Member.Number, line.Number(3), Salt: 0));
        else if (line[0] == "expect" && line[1] == "recovery") ExpectRecovery(world, line);
        else if (line[0] == "expect" && line[1] == "no-worse") ExpectNoWorse(world);
        else return false;
        return true;
    }

    private static string NameIn(ScenarioLine line) => string.Join(' ', line.Rest.Skip(3));

    private void ExpectNoWorse(WorldModel world)
    {
        world.Run(RestOfStartupGrace);
        var comparison = Comparison.Of(_site!.Definition, DrawnEvents.Together(_events), world, _watch!);
        world.Audit.Throw();
        foreach (var (harm, _) in comparison.Worse.Where(worse => worse.Price is null)) world.Audit.Breach("worse", harm.Text);
        world.Audit.Throw();
    }

    private void Begin(WorldModel world, ScenarioLine line)
    {
        var kind = NameIn(line);
        if (Catalogue.All.All(known => known.Name != kind)) throw new StoryException($"\"{line.Line}\": there is no fault \"{kind}\"");
        var fault = new Fault(At: 0, kind, line.Member.Number, line.Number(2), (int)line.Number(3));
        Run.Begin(world, fault, ReferencePlans.IsDamage(fault) ? _damages : _openFaults);
    }

    private void ExpectRecovery(WorldModel world, ScenarioLine line)
    {
        var hasLostHost = line.Count > 2;
        var core = hasLostHost ? world.OtherHost(line.MemberAt(3), salt: 0).Number : 0;
        var fate = hasLostHost ? line.OneOf<Fate>(4) : Fate.Healed;
        var plan = new Plan(_seed, Variant.Plain, Safety: 0, core, fate, []) { Reference = _site };
        _liveness = new(world, plan);
        if (_site!.Has(ReferenceSite.LeftAlone))
        {
            foreach (var end in _openFaults.ToArray()) end();
            new UnattendedPhase(world, _watch!).Play();
        }

        foreach (var end in _damages.ToArray()) end();
        Run.Repair(world, plan, _liveness, _openFaults);
    }
}

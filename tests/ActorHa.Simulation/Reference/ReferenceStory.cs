using System.Diagnostics;
using System.Text;
using ActorHa.World;
using static System.Globalization.CultureInfo;

namespace ActorHa.Simulation.Reference;

/// <summary>
/// A plan on a reference site is written as a story, and the search plays that text. So a finding can be played again from its text alone.
/// This class adds the commands <c>site</c>, <c>fault</c> and <c>expect recovery</c> to those of any story.
/// </summary>
public sealed class ReferenceStory : IStoryCommands
{
    private readonly List<Action> _openFaults = [];
    private readonly RuleCoverage _coverage = new();
    private ReferenceSite? _site;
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
        if (_site.Definition.HasWatchdogs) WatchdogTermsCheck.Follow(world, _site.Definition);
        _site.Boot(world, _seed);
    }

    /// <inheritdoc/>
    public bool Do(WorldModel world, ScenarioLine line)
    {
        if (line[0] == "fault") Begin(world, line);
        else if (line[0] == "expect" && line[1] == "recovery") ExpectRecovery(world, line);
        else return false;
        return true;
    }

    private void Begin(WorldModel world, ScenarioLine line)
    {
        var kind = string.Join(' ', line.Rest.Skip(3));
        if (Catalogue.All.All(known => known.Name != kind)) throw new StoryException($"\"{line.Line}\": there is no fault \"{kind}\"");
        Run.Begin(world, new(At: 0, kind, line.Member.Number, line.Number(2), (int)line.Number(3)), _openFaults);
    }

    private void ExpectRecovery(WorldModel world, ScenarioLine line)
    {
        var hasLostHost = line.Count > 2;
        var core = hasLostHost ? world.OtherHost(line.MemberAt(3), salt: 0).Number : 0;
        var fate = hasLostHost ? line.OneOf<Fate>(4) : Fate.Healed;
        var plan = new Plan(_seed, Variant.Plain, Safety: 0, core, fate, []) { Reference = _site };
        _liveness = new(world, plan);
        Run.Repair(world, plan, _liveness, _openFaults);
    }
}

using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation.Reference;

/// <summary>Notes which of the decider's rules have decided an entry. An entry does not say that, because rules share names.</summary>
internal sealed class RuleCoverage
{
    /// <summary>All rules, except those that only raise alarms.</summary>
    public static IEnumerable<string> Recording =>
        ClusterDecider.Rules.Select(one => NameOf(one.Rule)).Where(name => !name.Contains(".Warn", StringComparison.Ordinal)).Distinct();

    /// <summary>The rules that were seen.</summary>
    public HashSet<string> Acting { get; } = [];

    /// <summary>Follows the entries that the members of this world send.</summary>
    public void Follow(WorldModel world)
    {
        foreach (var member in world.Members)
            member.Gate = effect =>
            {
                if (effect is SendAppend append && member.Mind is { } agent) Note(agent, append);
                return true;
            };
    }

    private static string NameOf(Rule rule) => $"{rule.Method.DeclaringType!.Name}.{rule.Method.Name}";

    private void Note(DecisionEngine agent, SendAppend append)
    {
        foreach (var one in ClusterDecider.Rules)
        {
            if (ClusterDecider.Decide(agent.State, agent.View, [one]).Next is not { } decision) continue;
            // The entry may be a command's.
            var name = NameOf(one.Rule);
            if (!Acting.Contains(name) && JournalCodec.Decode(append.Bytes.Span).Command == decision.Rule) Acting.Add(name);
            return;
        }
    }
}

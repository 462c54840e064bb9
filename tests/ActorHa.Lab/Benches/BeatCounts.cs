using ActorHa.Lab.Demo;

namespace ActorHa.Lab.Benches;

/// <summary>Reads how many heartbeats the members have sent, and how many of them late.</summary>
internal static class BeatCounts
{
    /// <summary>The counts since each agent's start.</summary>
    public static async Task<Dictionary<string, BeatsUnderLoad>> ReadAsync(RunningSite site, IEnumerable<string> members)
    {
        var counts = new Dictionary<string, BeatsUnderLoad>();
        foreach (var member in members)
        {
            var status = await site.StatusAsync(member) ?? throw new LabException($"{member}'s agent does not answer");
            var beats = status.Beats ?? throw new LabException($"{member}'s agent counts no heartbeats: it is of another version");
            counts[member] = new(beats.Sent, beats.Late);
        }
        return counts;
    }

    /// <summary>The counts since an earlier reading, of agents that have not restarted in between.</summary>
    public static async Task<Dictionary<string, BeatsUnderLoad>> SinceAsync(RunningSite site, Dictionary<string, BeatsUnderLoad> before) =>
        (await ReadAsync(site, before.Keys)).ToDictionary(
            member => member.Key,
            member => new BeatsUnderLoad(member.Value.Sent - before[member.Key].Sent, member.Value.Late - before[member.Key].Late));
}

/// <summary>Beats of one member under load.</summary>
public sealed record BeatsUnderLoad(long Sent, long Late);

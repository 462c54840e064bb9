using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Diagnostics;
using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Agent.Clustering;

/// <summary>How a life gets into the cluster: it is let in by the others of its line, or learns that nobody is left there.</summary>
internal sealed class ClusterJoiner(
    ClusterSystemSettings site, ClusterSession life, ClusterTrust trust, GenerationRegistry claims, ClusterStateReporter voice)
{
    private const int Eager = 20;
    private static readonly TimeSpan Soon = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Later = TimeSpan.FromSeconds(5);

    private IReadOnlySet<MemberName> _asked = FrozenSet<MemberName>.Empty;
    private (SiteRegister Register, long At)? _first;

    /// <summary>Ends when it is in (both null), or of no use (why, and the place made for the next life, if any).</summary>
    public async Task<(string? Why, ClusterGeneration? Next)> EnterAsync(ClusterGeneration place, TimeSpan pulse, CancellationToken stop)
    {
        if (place.Founder) life.Found();
        for (var tries = 0; !life.IsIn; tries++)
        {
            if (life.Ended.IsCompleted) return (await life.Ended, null);
            if (!place.Founder)
            {
                var reached = await AskAsync(place.Line, stop);
                var step = await LookAsync(place.Line, pulse, reached, stop);
                if (step == GenerationStep.Follow) return ("a new management cluster was formed in the meantime", null);
                if (step == GenerationStep.Begin)
                    return (
                        $"no member is left in management cluster {place.Line}", await claims.BeginAsync(place.Line, place.Line + 1, stop));
            }
            await Task.WhenAny(life.Ended, Task.Delay(tries < Eager ? Soon : Later, stop));
            stop.ThrowIfCancellationRequested();
        }
        return (null, null);
    }

    /// <summary>Asks those who are sound to let it in. Gives them.</summary>
    private async Task<IReadOnlySet<MemberName>> AskAsync(long line, CancellationToken stop)
    {
        var tried = await TlsProbe.TryAllAsync(trust, site.Peers, stop);
        var sound = tried.Where(t => t.Value.Length == 0).Select(t => t.Key).ToHashSet();
        if (sound.Count > 0 && !sound.SetEquals(_asked)) life.Ask(sound);
        _asked = sound;
        var why = sound.Count > 0 ? $"not accepted yet by {string.Join(", ", sound.Order())}" : "no member is reachable";
        if (!life.IsIn) voice.Say(new ClusterSystemState(line, why, tried.ToImmutableSortedDictionary()));
        return sound;
    }

    private async Task<GenerationStep> LookAsync(long line, TimeSpan pulse, IReadOnlySet<MemberName> reached, CancellationToken stop)
    {
        if (await claims.ReadAsync(stop) is not { } now || life.IsIn) return GenerationStep.Ask;
        var (first, at) = _first ??= (now, Stopwatch.GetTimestamp());
        // Time for two pulses of everybody who lives.
        var watched = Stopwatch.GetElapsedTime(at) > pulse * 2 + Soon;
        return GenerationRules.Next(site.Self, line, first, now, watched, reached);
    }
}

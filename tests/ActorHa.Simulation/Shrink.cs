namespace ActorHa.Simulation;

/// <summary>Makes a failing plan smaller while it still fails in the same way.</summary>
public static class Shrink
{
    /// <summary>The smallest found, with its result. At most some dozens of runs.</summary>
    public static RunResult Of(RunResult failed, Func<Plan, RunResult>? play = null)
    {
        play ??= p => Run.Play(p);
        var best = failed;
        for (var changed = true; changed;)
        {
            changed = false;
            for (var i = best.Plan.Faults.Length - 1; i >= 0; i--) changed |= Try(best.Plan with { Faults = best.Plan.Faults.RemoveAt(i) });
            if (best.Plan.Reference is not { } site) continue;
            foreach (var option in site.Options) changed |= Try(best.Plan with { Reference = best.Plan.Reference!.Without(option) });
            if (best.Plan.Fate != Fate.Healed) changed |= Try(best.Plan with { Fate = Fate.Healed });
        }
        return best;

        bool Try(Plan smaller)
        {
            var tried = play(smaller);
            if (tried.Broken == failed.Broken) best = tried;
            return best == tried;
        }
    }
}

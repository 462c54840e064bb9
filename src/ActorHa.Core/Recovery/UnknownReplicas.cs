namespace ActorHa.Core;

/// <summary>
/// The last host cannot know that its copy of the journal is the newest. A replicated VM may have run on a lost host since, whatever this
/// host's own files say. So it waits for an operator, unless it is running.
/// </summary>
internal static class UnknownReplicas
{
    /// <summary>A VM that runs has the newest data.</summary>
    public static Decision? ChooseRunningCopy(ClusterState s, View v, Refusals no)
    {
        foreach (var (vm, state, _, _) in s.Own(v))
            if (state is { IsReplicaUnknown: true, Active: true })
                return Decision.Record("replica-chosen", $"{vm} runs on {v.Self}, so that host has its newest data", new ReplicaChosen(vm));
        return null;
    }

    /// <summary>Decides <c>actorha vm start --use-copy-on</c> for such a VM.</summary>
    public static Decision Choose(ClusterState s, View v, UseCopy c)
    {
        if (!s.Host(c.Host).IsLiving) return Decision.Refused($"{c.Host} is not a running host");
        var chosen = new ReplicaChosen(c.Vm);
        if (s.Vm(c.Vm).Replication is { } replication && (replication.Source != c.Host || replication.Since < s.Restored))
        {
            var takeover = ReplicaCommands.Decide(s, v, c, replication);
            var needsEvent = takeover.Acts && !takeover.Events.OfType<ReplicaChosen>().Any();
            return needsEvent ? takeover with { Events = takeover.Events.Add(chosen) } : takeover;
        }

        var because = $"{c.Operator} accepts the loss of whatever the copy of {c.Vm} on {c.Host} lacks";
        return Decision.Record("use copy", because, chosen, new VmWanted(c.Vm, true, c.Operator));
    }
}

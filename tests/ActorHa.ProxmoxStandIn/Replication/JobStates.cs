using System.Text.Json;
using System.Text.Json.Serialization;
using States = System.Collections.Generic.Dictionary<string, ActorHa.ProxmoxStandIn.Replication.JobState>;

namespace ActorHa.ProxmoxStandIn.Replication;

/// <summary>What a source remembers of a job. Times are the starts of runs, in seconds since 1970.</summary>
internal sealed record JobState(long LastTry = 0, long LastSync = 0, int FailCount = 0, string? Error = null, int? Pid = null);

/// <summary>A node's <c>pve-replication-state.json</c>, by VM and target (pve-guest-common, <c>ReplicationState</c>).</summary>
internal sealed class JobStates(StandInNode node)
{
    private static readonly JsonSerializerOptions Json = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    };

    internal JobState Of(Job job) => Read().GetValueOrDefault(job.Vm)?.GetValueOrDefault($"local/{job.Target}") ?? new();

    internal void Write(Job job, JobState state) => Change(all =>
    {
        all.TryAdd(job.Vm, []);
        all[job.Vm][$"local/{job.Target}"] = state;
    });

    /// <summary>A VM's states as the target of its migration needs them.</summary>
    internal string Export(string vm, string target)
    {
        var states = Read().GetValueOrDefault(vm) ?? [];
        if (states.Remove($"local/{target}", out var state)) states[$"local/{node.Name}"] = state;
        return JsonSerializer.Serialize(states, Json);
    }

    internal void Import(string vm, string states) => Change(all => all[vm] = JsonSerializer.Deserialize<States>(states, Json)!);

    internal void ForgetVmsOfOtherNodes() =>
        Change(all => all.Keys.Except(node.GuestsOf(node.Name)).ToList().ForEach(vm => all.Remove(vm)));

    private Dictionary<string, States> Read() => File.Exists(node.ReplicationState)
        ? JsonSerializer.Deserialize<Dictionary<string, States>>(File.ReadAllText(node.ReplicationState), Json)!
        : [];

    private void Change(Action<Dictionary<string, States>> change)
    {
        using var held = FileLock.Take(Path.ChangeExtension(node.ReplicationState, "lck"), seconds: 10);
        var all = Read();
        change(all);
        File.WriteAllText($"{node.ReplicationState}.new", JsonSerializer.Serialize(all, Json));
        File.Move($"{node.ReplicationState}.new", node.ReplicationState, overwrite: true);
    }
}

using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using ActorHa.Core;

namespace ActorHa.Configuration.Proxmox;

/// <summary>A replication job in Proxmox VE's <c>replication.cfg</c>.</summary>
public sealed partial class ProxmoxReplicationJob(ProxmoxSection section)
{
    /// <summary>The job's name: <c>VMID-NUMBER</c>.</summary>
    public string Id => section.Id;

    /// <summary>The ID of its guest.</summary>
    public string Guest => Id.Split('-')[0];

    /// <summary>Whether it runs by its schedule.</summary>
    public bool IsEnabled => !section.Is("disable");

    /// <summary>When it runs; see <see cref="ProxmoxSchedule"/>.</summary>
    public string Schedule => section["schedule"] is { Length: > 0 } schedule ? schedule : "*/15";

    /// <summary>The jobs of a file. Any text is accepted, and what is no job is skipped.</summary>
    public static IReadOnlyList<ProxmoxReplicationJob> Read(string text) =>
        [.. ProxmoxSection.Read(text).Where(s => s.Kind == "local" && JobId().IsMatch(s.Id)).Select(s => new ProxmoxReplicationJob(s))];

    /// <summary>A snapshot that one of a guest's jobs has made; null for any other name.</summary>
    public static ReplicaSnapshot? SnapshotOf(string guest, string name)
    {
        var match = SnapshotName().Match(name);
        if (!match.Success || match.Value != name || match.Groups[1].Value != guest) return null;
        return new(name, DateTimeOffset.FromUnixTimeSeconds(long.Parse(match.Groups[2].Value, CultureInfo.InvariantCulture)));
    }

    /// <summary>Whether its guest has come to its target, and Proxmox has not yet reversed it.</summary>
    public bool AwaitsReversal(string? home) => section["target"] == home;

    /// <summary>The node that it sends to while its guest is on this one; null if it sends nothing.</summary>
    public string? TargetFrom(string? home)
    {
        if (section["remove_job"] is not null) return null;
        var target = section[AwaitsReversal(home) ? "source" : "target"];
        return target is null or "" || target == home ? null : target;
    }

    /// <summary>The file on the sending node with the output of its newest run.</summary>
    public string Log => $"/var/log/pve/replicate/{Id}";

    /// <summary>Why its last run has failed, in the same words for each such run; null = it has not.</summary>
    /// <param name="home">The node that has its guest.</param>
    /// <param name="states">The text of that node's <c>pve-replication-state.json</c>.</param>
    /// <param name="log">Reads <see cref="Log"/>.</param>
    public string? FailureOn(string home, string states, Func<string>? log = null)
    {
        // Proxmox runs no job while its state file is damaged.
        if (!TryRead(home, states, "error", out var error)) return "pve-replication-state.json is damaged";
        if (error is null) return null;
        // Of a program that has failed, the state has only the command line.
        if (error.StartsWith("command '", StringComparison.Ordinal)) error = ReasonIn(log?.Invoke() ?? "") ?? $"see {Log} on {home}";
        return PlainText.Short(SnapshotName().Replace(error, "…"), 300);
    }

    /// <summary>When its last complete run began; null = none is known. The arguments are those of <see cref="FailureOn"/>.</summary>
    public DateTimeOffset? LastRunOn(string home, string states)
    {
        if (!TryRead(home, states, "last_sync", out var text)) return null;
        var isTime = uint.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var seconds) && seconds > 0;
        return isTime ? DateTimeOffset.FromUnixTimeSeconds(seconds) : null;
    }

    /// <summary>False if the file is damaged.</summary>
    private bool TryRead(string home, string states, string key, out string? value)
    {
        value = null;
        if (states.Length == 0) return true;
        try
        {
            using var all = JsonDocument.Parse(states);
            if (!all.RootElement.TryGetProperty(Guest, out var targets)) return true;
            if (!targets.TryGetProperty($"local/{TargetFrom(home)}", out var state)) return true;
            if (state.TryGetProperty(key, out var found)) value = $"{found}";
            return true;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or ArgumentException)
        {
            return false;
        }
    }

    /// <summary>The first complaint is the cause. The sender's broken pipe is only its effect, but may be logged before it.</summary>
    private static string? ReasonIn(string log) => log.Split('\n')
        .Select(line => LogLine().Match(line).Groups[1].Value.Trim())
        .FirstOrDefault(text => Complaint().IsMatch(text) && !Effect().IsMatch(text));

    [GeneratedRegex(@"^\S+ \S+ [0-9]+-[0-9]+: (?:\(remote_\w+\) |\[\S+\] )?(.*)")]
    private static partial Regex LogLine();

    [GeneratedRegex("ssh: |cannot |could not |can't |denied|failed|error|no such |does not exist|not available", RegexOptions.IgnoreCase)]
    private static partial Regex Complaint();

    [GeneratedRegex("command '|warning: cannot send|delete stale")]
    private static partial Regex Effect();

    [GeneratedRegex(@"^[0-9]{1,9}-[0-9]{1,9}\z")]
    private static partial Regex JobId();

    [GeneratedRegex("__replicate_([0-9]+)-[0-9]+_([0-9]{1,11})__")]
    private static partial Regex SnapshotName();
}

using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Drivers.Fencing.FenceAgent;

/// <summary>Checks whether a fence agent could fence, without switching anything.</summary>
internal sealed class FenceAgentCheck(FenceAgentRunner unit, FenceAgentPlug plug)
{
    /// <summary>A vCenter lists thousands of machines.</summary>
    private const int MaxList = 1024 * 1024;

    private const int MaxShown = 8;

    public async Task<ProtectionCheck> RunAsync(TimeSpan timeout, CancellationToken cancel)
    {
        // The check runs the agent twice in a row (three times at first), each run with its own timeout.
        var roundTrip = TimeSpan.Zero;
        var agent = unit.Options.Agent;
        ProtectionCheck Not(string why) => new(false, $"{agent}: {why}", roundTrip);

        var (metadata, why) = await unit.MetadataAsync(timeout, cancel);
        if (metadata is null) return Not(why);
        var judgement = TrustedFenceAgents.Of(agent);
        var problems = metadata.Problems(unit.Options, plug.Id).ToList();
        if (!judgement.Believed && !unit.Options.TrustOff)
            problems.Add($"it cannot prove a host off: it {judgement.Why} (trust-off = yes would trust it anyway)");
        if (problems.Count > 0) return Not(string.Join("; ", problems));

        var began = TimeProvider.System.GetTimestamp();
        var reading = await plug.ReadAsync(timeout, cancel);
        roundTrip = TimeProvider.System.GetElapsedTime(began);
        if (reading.Power is not (Power.On or Power.Off)) return Not($"plug {plug.Id} cannot be read: {reading.Detail}");

        if (await NotListed(metadata, timeout, cancel) is { } missing) return Not(missing);
        var trust = judgement.Believed ? "" : $"; TRUST-OFF: it {judgement.Why}, and two such readings fail this host's VMs over";
        // Whether "off" is an error is left to the caller, which knows whether the host is running.
        return reading.Power == Power.On
            ? new(true,
                $"{reading.Detail}; plug {plug.Id} is on, which does not show that it powers this host: prove it with a drill{trust}",
                roundTrip)
            { Shown = Power.On }
            : new(false, $"{reading.Detail}; a plug that reports power off cannot be matched to this host{trust}",
                roundTrip)
            { Shown = Power.Off };
    }

    /// <summary>Why the plug is not in the agent's list, or the device does not answer; null when all is well.</summary>
    private async Task<string?> NotListed(FenceAgentMetadata metadata, TimeSpan timeout, CancellationToken cancel)
    {
        var lists = metadata.Actions.Contains("list");
        if (!lists && !metadata.Actions.Contains("monitor")) return null;
        var action = lists ? "list" : "monitor";
        var run = await unit.AskAsync(action, plug.Id, timeout, cancel, MaxList);
        if (run is not { End: FenceProgramOutcome.Exited, ExitCode: 0 }) return $"{action} fails: {unit.Describe(run)}";
        if (!lists || plug.Id == FenceAgentRunner.OnlyPlug) return null;
        // "plug,alias", a line each. Agents that offer the action but cannot list print a sentence without a comma.
        var rows = run.Output.Split('\n')
            .Where(l => l.Contains(',', StringComparison.Ordinal))
            .Select(l => l.Trim().Split(',', 2))
            .ToArray();
        if (rows.Length == 0 || rows.Any(r => r[0] == plug.Id || r[1] == plug.Id)) return null;
        var some = unit.Redactor.LastLine(string.Join(" ", rows.Take(MaxShown).Select(r => r[0])));
        return $"plug {plug.Id} is not in its list: {some}{(rows.Length > MaxShown ? ", …" : "")}";
    }
}

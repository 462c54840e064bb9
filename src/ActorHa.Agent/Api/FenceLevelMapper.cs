using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Api;

/// <summary>Describes a host's fence levels, and which of them has proven it off.</summary>
internal static class FenceLevelMapper
{
    public static List<FenceLevelDto> Of(ClusterState s, MemberName host) =>
        [.. s.Config.Hosts[host].Fencing.Select((level, number) => Describe(s, host, level, number))];

    /// <summary>Null while the host runs, or if its proof is no longer among the recent entries.</summary>
    public static string? ProvenOffBy(ClusterState s, MemberName host, List<FenceLevelDto> levels, ClusterReadModel readModel)
    {
        if (s.Host(host).IsLiving) return null;
        var method = readModel.Newest(e => e is HostFenced fenced && fenced.Host == host ? fenced.Proof.Method : null);
        if (method != Proof.Device || s.Host(host).SwitchedOff is not { } off || levels.Count == 0) return method;
        return levels[off.Level % levels.Count].Name;
    }

    private static FenceLevelDto Describe(ClusterState s, MemberName host, FenceLevel level, int number)
    {
        var devices = level.Plugs.Select(plug => s.Config.Devices[plug.Device]);
        var drivers = devices.Select(device => Path.GetFileName(device.Options.GetValueOrDefault("agent", device.Driver))).Distinct();
        return new($"level {number + 1} ({string.Join(" + ", drivers)})", Arming.IsDrilled(s, host, number))
        {
            AwaitsDrill = FenceLevels.AwaitsDrill(s, host, number),
        };
    }
}

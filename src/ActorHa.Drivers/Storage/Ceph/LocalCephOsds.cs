using System.Globalization;
using System.Text.Json;
using ActorHa.Core;

namespace ActorHa.Drivers.Storage.Ceph;

/// <summary>
/// The OSDs that die with this host. Writes to them hang until the monitors mark them down, which happens when OSDs on enough other hosts
/// have reported them, or else after a long timeout (Ceph's manual, "Configuring Monitor/OSD Interaction").
/// </summary>
internal sealed class LocalCephOsds(StorageSystem system)
{
    private const string Reporters = "mon_osd_min_down_reporters";

    private static readonly TimeSpan UsualReportTimeout = TimeSpan.FromSeconds(900);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly ExpiringCache<StorageDelay> _delay = new(system.Time, TimeSpan.FromMinutes(10), TimeSpan.FromMinutes(1));
    private StorageDelay? _lastKnown;

    /// <summary>How long writes would hang after this host's death; null = it has no OSD.</summary>
    public StorageDelay? Delay()
    {
        if (!LocalCephDaemons.Of(system, "osd").Any()) return null;
        try
        {
            return _lastKnown = _delay.Get("", Ask);
        }
        catch (Exception e) when (e is IOException or JsonException)
        {
            return _lastKnown ?? new(
                UsualReportTimeout,
                $"Ceph may wait up to {Spans.Of(UsualReportTimeout)} for the OSDs of a dead host",
                $"make \"ceph osd tree\" and \"ceph config get mon {Reporters}\" work for root");
        }
    }

    private StorageDelay Ask()
    {
        var tree = JsonSerializer.Deserialize<Tree>(system.Ask(Timeout, "ceph", "osd", "tree", "-f", "json"), JsonSerializerOptions.Web);
        var otherHosts = (tree?.Nodes ?? []).Count(node => node is { Type: "host", Children.Count: > 0 }) - 1;
        if (otherHosts >= Setting(Reporters))
        {
            var grace = TimeSpan.FromSeconds(Setting("osd_heartbeat_grace"));
            return new(grace, $"Ceph waits {Spans.Of(grace)} for the OSDs of a dead host", "");
        }

        var timeout = TimeSpan.FromSeconds(Setting("mon_osd_report_timeout"));
        return new(
            timeout,
            $"Ceph waits up to {Spans.Of(timeout)} for the OSDs of a dead host, because too few other hosts would report them",
            otherHosts > 0 ? $"run ceph config set mon {Reporters} {otherHosts}" : "add OSDs on another host");
    }

    /// <summary>A setting of the monitors. One in <c>ceph.conf</c> overrides their database.</summary>
    private int Setting(string name)
    {
        var inFile = system.Run(Timeout, ["ceph-conf", "--name", "mon.any", "--lookup", name]);
        var text = inFile.ExitCode == 0 ? inFile.Output : system.Ask(Timeout, "ceph", "config", "get", "mon", name);
        return int.TryParse(text, CultureInfo.InvariantCulture, out var value) ? value : throw new IOException($"{name} is not a number");
    }

    private sealed record Tree(List<Node?>? Nodes);

    private sealed record Node(string? Type, List<int>? Children);
}

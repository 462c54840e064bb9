using System.Globalization;
using ActorHa.Ports;

namespace ActorHa.Drivers.Journal.Etcd;

/// <summary>One reading of an etcd member's metrics. The counters run since its start.</summary>
/// <param name="Version">The member's version.</param>
/// <param name="Leads">Whether the member is the leader.</param>
/// <param name="Bytes">Size of its database.</param>
/// <param name="Syncs">Syncs of its log.</param>
/// <param name="SyncSeconds">Time that they took.</param>
/// <param name="Within">The histogram of sync times: each bucket's upper bound and cumulative count, in rising order.</param>
internal sealed record EtcdMetricsSample(
    string Version, bool Leads, long Bytes, double Syncs, double SyncSeconds, IReadOnlyList<(double Seconds, double Count)> Within)
{
    private const string Sync = "etcd_disk_wal_fsync_duration_seconds";

    /// <summary>How large its database may become; 0 = not said.</summary>
    public long Quota { get; init; }

    /// <summary>How much of its database is in use; 0 = not said.</summary>
    public long Used { get; init; }

    /// <summary>From the text of <c>/metrics</c>; what is missing there is 0.</summary>
    public static async Task<EtcdMetricsSample> ParseAsync(TextReader text, CancellationToken cancel)
    {
        var now = new EtcdMetricsSample("", false, 0, 0, 0, []);
        var within = new List<(double, double)>();
        while (await text.ReadLineAsync(cancel) is { } line)
        {
            var blank = line.LastIndexOf(' ');
            if (!line.StartsWith("etcd_", StringComparison.Ordinal) || blank < 0) continue;
            if (!double.TryParse(line.AsSpan(blank + 1), NumberStyles.Float, CultureInfo.InvariantCulture, out var value)) continue;
            var name = line[..blank];
            if (name == $"{Sync}_sum") now = now with { SyncSeconds = value };
            else if (name == $"{Sync}_count") now = now with { Syncs = value };
            else if (name == "etcd_server_is_leader") now = now with { Leads = value == 1 };
            else if (name == "etcd_mvcc_db_total_size_in_bytes") now = now with { Bytes = (long)value };
            else if (name == "etcd_mvcc_db_total_size_in_use_in_bytes") now = now with { Used = (long)value };
            else if (name == "etcd_server_quota_backend_bytes") now = now with { Quota = (long)value };
            else if (name.StartsWith("etcd_server_version{", StringComparison.Ordinal)) now = now with { Version = Quoted(name) };
            else if (name.StartsWith($"{Sync}_bucket{{", StringComparison.Ordinal)) within.Add((Bound(Quoted(name)), value));
        }
        return now with { Within = within };
    }

    /// <summary>The metrics since an earlier reading, or since etcd's start if there is none or etcd has restarted.</summary>
    public StoreFigures Since(EtcdMetricsSample? before)
    {
        if (before is null || before.Syncs > Syncs || before.Within.Count != Within.Count)
            before = this with { Syncs = 0, SyncSeconds = 0, Within = [.. Within.Select(w => (w.Seconds, 0.0))] };
        var syncs = Syncs - before.Syncs;
        var mean = syncs > 0 ? (SyncSeconds - before.SyncSeconds) / syncs : 0;
        var slow = Within.Zip(before.Within).FirstOrDefault(w => w.First.Count - w.Second.Count >= syncs * 0.99).First.Seconds;
        return new StoreFigures(Version, Leads, TimeSpan.FromSeconds(mean), TimeSpan.FromSeconds(slow), Bytes)
        {
            Quota = Quota,
            Used = Used,
        };
    }

    private static string Quoted(string name) => name.Split('"') is [_, var text, ..] ? text : "";

    /// <summary>Parses a bucket's upper bound. The infinite last one counts as 60 s; etcd's highest finite bound is 8 s.</summary>
    private static double Bound(string text)
    {
        var isNumber = double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var seconds);
        return isNumber && double.IsFinite(seconds) ? seconds : 60;
    }
}

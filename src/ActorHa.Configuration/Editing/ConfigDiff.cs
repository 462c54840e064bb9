using System.Globalization;
using System.Text.Json;
using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>One difference between two configurations.</summary>
/// <param name="Key">The changed key below <c>cluster</c>.</param>
/// <param name="Text">A description of the change.</param>
public sealed record ConfigChange(string Key, string Text)
{
    /// <summary>The guest that it concerns; null = none.</summary>
    public VmName? Vm { get; init; }

    /// <inheritdoc/>
    public override string ToString() => $"{Key}: {Text}";
}

/// <summary>The difference between two configurations as an operator reads it before saying yes.</summary>
public static class ConfigDiff
{
    /// <summary>
    /// One line for each change, in a fixed order: <c>timers.suspect-after: 2s → 3s</c>, <c>vms.mail: added</c>.
    /// Empty when both mean the same, however they were written.
    /// </summary>
    public static IReadOnlyList<string> Between(ClusterConfig before, ClusterConfig after) =>
        [.. Changes(before, after).Select(c => $"{c}")];

    /// <summary>The changes between two configurations, each with its key.</summary>
    public static IReadOnlyList<ConfigChange> Changes(ClusterConfig before, ClusterConfig after)
    {
        // A first configuration is compared with what a file gets by default.
        if (before.Hosts.IsEmpty) before = SiteDefaults.Complete(before, _ => false);
        var lines = new List<ConfigChange>();
        Compare(lines, "name", before.Name, after.Name);
        Compare(lines, "observe-first", YesNo(before.ObserveFirst), YesNo(after.ObserveFirst));
        foreach (var key in TimerKeys.All)
            Compare(lines, $"timers.{key.Key}", Units.Print(key.Get(before.Timers)), Units.Print(key.Get(after.Timers)));
        CompareValues(lines, "policies", Show(before.Policies), Show(after.Policies));
        CompareEntries(lines, "devices", before.Devices, after.Devices, Show);
        CompareEntries(lines, "hosts", before.Hosts, after.Hosts, Show);
        foreach (var witness in before.Witnesses.Union(after.Witnesses))
            if (before.Witnesses.Contains(witness) != after.Witnesses.Contains(witness))
                lines.Add(new($"witnesses.{witness}", after.Witnesses.Contains(witness) ? "added" : "removed"));
        foreach (var risk in before.AcceptedRisks.SymmetricExcept(after.AcceptedRisks))
            lines.Add(new($"accepted-risks.{risk}", after.AcceptedRisks.Contains(risk) ? "added" : "removed"));
        foreach (var guest in before.Ignored.SymmetricExcept(after.Ignored))
            lines.Add(new($"ignored.{guest}", after.Ignored.Contains(guest) ? "added" : "removed"));
        CompareEntries(lines, "links", before.Links, after.Links, link => [.. link.Addresses.Select(at => (at.Key.Value, at.Value))]);
        foreach (var vm in before.Vms.Keys.Union(after.Vms.Keys).OrderBy(vm => vm.Value, StringComparer.Ordinal))
        {
            var changes = ChangesOf($"vms.{vm}", before.Vms.GetValueOrDefault(vm), after.Vms.GetValueOrDefault(vm));
            lines.AddRange(changes.Select(change => change with { Vm = vm }));
        }
        CompareEntries(lines, "notify", before.Notify, after.Notify, n => [("by", n.By), .. n.Options.Select(o => (o.Key, o.Value))]);
        return lines;
    }

    private static void CompareEntries<TKey, TValue>(
        List<ConfigChange> lines, string group, IReadOnlyDictionary<TKey, TValue> before, IReadOnlyDictionary<TKey, TValue> after,
        Func<TValue, List<(string, string)>> show) where TKey : notnull
    {
        foreach (var key in before.Keys.Union(after.Keys).OrderBy(k => k.ToString(), StringComparer.Ordinal))
        {
            var was = before.TryGetValue(key, out var old);
            var becomes = after.TryGetValue(key, out var @new);
            if (was && becomes) CompareValues(lines, $"{group}.{key}", show(old!), show(@new!));
            else lines.Add(new($"{group}.{key}", becomes ? "added" : "removed"));
        }
    }

    private static List<ConfigChange> ChangesOf(string path, VmConfig? before, VmConfig? after)
    {
        if (before is null || after is null) return [new(path, before is null ? "added" : "removed")];
        List<ConfigChange> lines = [];
        CompareValues(lines, path, Show(before), Show(after));
        if (before.Definition == after.Definition) return lines;
        if (DefinitionDiff.Between(before.Definition, after.Definition) is { } changes)
            lines.AddRange(changes.Select(c => new ConfigChange($"{path}.definition", c)));
        else Compare(lines, $"{path}.definition", before.Definition, after.Definition);
        return lines;
    }

    private static void CompareValues(
        List<ConfigChange> lines, string path, List<(string Key, string Value)> before, List<(string Key, string Value)> after)
    {
        if (before.SequenceEqual(after)) return;
        foreach (var key in before.Concat(after).Select(v => v.Key).Distinct())
            Compare(lines, $"{path}.{key}", Of(before, key), Of(after, key));

        static string Of(List<(string Key, string Value)> values, string key) =>
            values.Where(v => v.Key == key).Select(v => v.Value).FirstOrDefault("(not set)");
    }

    private static void Compare(List<ConfigChange> lines, string path, string before, string after)
    {
        if (before != after) lines.Add(new(path, $"{Shown(before)} → {Shown(after)}"));

        static string Shown(string value) => value.Length > 0 ? value : "(empty)";
    }

    /// <summary>A VM's <c>stop-grace</c> in words.</summary>
    public static string StopGraceOf(VmConfig vm) => vm.StopGraceIsTold ? "from its hypervisor" : Units.Print(vm.StopGrace);

    /// <summary>A choice as the file has it: <c>stay-off</c>.</summary>
    internal static string Word(Enum choice) => JsonNamingPolicy.KebabCaseLower.ConvertName($"{choice}");

    private static string YesNo(bool value) => value ? "yes" : "no";

    private static string Listed(IEnumerable<VmName> vms) => vms.Any() ? string.Join(", ", vms.Order()) : "none";

    private static string Number(int value) => value.ToString(CultureInfo.InvariantCulture);

    private static List<(string, string)> Show(Policies p) =>
    [
        ("max-fences", Number(p.MaxFences)), ("fence-when-agent-lost", YesNo(p.FenceWhenAgentLost)),
        ("require-two-proofs", YesNo(p.RequireTwoProofs)),
        ("starts-at-once", Number(p.StartsAtOnce)),
        ("power-on-after-fence", p.PowerOnAfterFence == PowerOnPolicy.StayOff ? "stay-off" : Word(p.PowerOnAfterFence)),
        ("shutdown", Word(p.Shutdown)), ("migration-timeout", Units.Print(p.MigrationTimeout)),
        ("freeze-at-most", p.FreezeAtMost is { } most ? Units.Print(most) : "none"), ("new-guests", Word(p.NewGuests)),
        ("nfs-eviction", YesNo(p.NfsEviction)), ("nfs-command", p.NfsCommand ?? "none"), ("clear-mmp", YesNo(p.ClearMmp)),
        ("unsent-writes", p.UnsentWrites == UnsentWritesPolicy.Keep ? "keep" : "keep-if-room"),
        ("guest-link", p.GuestLink), ("isolation-limit", Units.Print(p.IsolationLimit)), ("witness-fences", YesNo(p.WitnessFences)),
    ];

    private static List<(string, string)> Show(DeviceConfig d) => [("driver", d.Driver), .. d.Options.Select(o => (o.Key, o.Value))];

    private static List<(string, string)> Show(HostConfig h) =>
    [
        ("memory", Units.PrintMebibytes(h.MemoryMb)),
        ("fencing",
            h.Fencing.IsEmpty
                ? "none"
                : string.Join(", then ", h.Fencing.Select(l => string.Join(" and ", l.Plugs.Select(p => $"{p.Device} plug {p.Plug}"))))),
        ("watchdog", h.Watchdog is { } watchdog ? Describe(watchdog) : "none"),
    ];

    private static string Describe(WatchdogConfig watchdog)
    {
        List<string> parts = [watchdog.Device, Units.Print(watchdog.Timeout)];
        if (watchdog.ForceSoftdog) parts.Add("softdog accepted");
        if (!watchdog.NeedsNowayout) parts.Add("without nowayout");
        if (watchdog.FeedFor is { } feedFor) parts.Add($"fed for {Units.Print(feedFor)} without a majority");
        parts.Add($"takeover within {Units.Print(watchdog.TakeoverWithin)}");
        return string.Join(", ", parts);
    }

    private static List<(string, string)> Show(VmConfig v) =>
    [
        ("priority", Number(v.Priority)),
        ("memory", v.MemoryIsTold ? "from its hypervisor" : Units.PrintMebibytes(v.MemoryMb)),
        ("failover", YesNo(v.Failover)), ("preemptible", YesNo(v.Preemptible)),
        ("hosts", v.Hosts.IsEmpty ? "all" : string.Join(", ", v.Hosts)), ("max-restarts", Number(v.MaxRestarts)),
        ("steady-after", Units.Print(v.SteadyAfter)), ("stop-grace", StopGraceOf(v)),
        ("on-guest-shutdown", Word(v.OnGuestShutdown)), ("on-hypervisor-stop", Word(v.OnHypervisorStop)),
        ("after", Listed(v.After)), ("after-timeout", Units.Print(v.AfterTimeout)),
        ("with", Listed(v.With)), ("apart-from", Listed(v.ApartFrom)),
        ("prefer-with", Listed(v.PreferWith)), ("prefer-apart-from", Listed(v.PreferApartFrom)),
        ("failback", YesNo(v.Failback)), ("failback-after", Units.Print(v.FailbackAfter)), ("failback-restart", YesNo(v.FailbackRestart)),
        ("max-data-loss", v.MaxDataLoss is { } loss ? Units.Print(loss) : "none"),
        ("mixed-disks", YesNo(v.MixedDisks)), ("wait-for-host", Units.Print(v.WaitForHost)),
        ("shared-devices", v.SharedDevices.IsEmpty ? "none" : string.Join(", ", v.SharedDevices)),
        ("driver", v.Driver),
        .. VmHealthConfigReader.Show(v.Health),
    ];
}

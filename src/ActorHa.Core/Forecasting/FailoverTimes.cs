namespace ActorHa.Core;

/// <summary>Estimates when VMs would run again, from the medians of past failovers.</summary>
/// <param name="config">The configuration in force.</param>
/// <param name="past">Past failovers.</param>
public sealed class FailoverTimes(ClusterConfig config, IEnumerable<PastFailover> past)
{
    /// <summary>A reading, the power-off command, and a second reading.</summary>
    private const int CallsOfAProof = 3;

    /// <summary>The time that an operator took to confirm a fence says nothing about the next failover.</summary>
    private readonly List<PastFailover> _past =
        [.. past.Where(failover => failover.Proof.Method != Proof.Person && failover.Took is not null)];

    /// <summary>How many failovers the estimates are based on. With none, they go by the timers and the two measures below.</summary>
    public int Count => _past.Count;

    /// <summary>How long a host's fence device took to answer in its newest check.</summary>
    public Func<MemberName, TimeSpan> DeviceCall { get; init; } = _ => TimeSpan.Zero;

    /// <summary>How long recent starts of any kind have taken.</summary>
    public ILookup<VmName, TimeSpan> Starts { get; init; } = StartsIn([]);

    /// <summary>For each start in these entries, the time from its order until its process ran.</summary>
    public static ILookup<VmName, TimeSpan> StartsIn(IEnumerable<JournalEntry> entries)
    {
        Dictionary<(VmName, Epoch), DateTimeOffset> ordered = [];
        List<(VmName Vm, TimeSpan Took)> starts = [];
        foreach (var (entry, e) in entries.SelectMany(entry => entry.Events.Select(e => (entry, e))))
        {
            if (e is VmStarting s) ordered[(s.Vm, s.Epoch)] = entry.When;
            else if (e is VmActive a && ordered.Remove((a.Vm, a.Epoch), out var at) && entry.When > at) starts.Add((a.Vm, entry.When - at));
        }
        return starts.ToLookup(start => start.Vm, start => start.Took);
    }

    /// <summary>For each VM that would start, the time from the host's death until its process runs.</summary>
    public Dictionary<VmName, TimeSpan> Of(HostForecast forecast)
    {
        var timers = config.Timers;
        var byDevice = Median(_past.Where(f => f.Proof.Method == Proof.Device).Select(WithoutDelays))
            ?? timers.LookAfter + timers.Settle + (DeviceCall(forecast.Host) * CallsOfAProof);
        var fenced = forecast.WatchdogWait is { } wait ? timers.SuspectAfter - timers.Challenge + wait : byDevice;
        var (inFailovers, recent) = StartsWithoutWaits();
        var usual = Median(inFailovers.SelectMany(times => times)) ?? Median(recent.SelectMany(times => times));
        Dictionary<VmName, TimeSpan> running = [];
        // A host starts only so many at once: each further one waits for the first start that ends.
        Dictionary<MemberName, PriorityQueue<VmName, TimeSpan>> hosts = [];
        Dictionary<(MemberName, DriverCapabilities), int> earlier = [];
        foreach (var vm in forecast.Vms)
        {
            if (vm.Target is not { } host) continue;
            if (!hosts.TryGetValue(host, out var underWay)) hosts[host] = underWay = new();
            var begins = underWay.Count >= config.Policies.StartsAtOnce && underWay.TryDequeue(out _, out var free) ? free : fenced;
            // How long a guest needs from its start until its probes answer is not counted.
            begins = vm.After.Select(running.GetValueOrDefault).Append(begins).Append(fenced + (vm.Timeout ?? TimeSpan.Zero)).Max();
            var driver = config.Vms[vm.Vm].Capabilities;
            var takes = Median(inFailovers[vm.Vm]) ?? Median(recent[vm.Vm]) ?? usual ?? driver.UsualStart;
            // A start that waits for a lock keeps no other from starting.
            underWay.Enqueue(vm.Vm, driver.StartsInPlace ? begins + takes : begins);
            var rounds = (earlier[(host, driver)] = earlier.GetValueOrDefault((host, driver), -1) + 1) / driver.WaitsAtOnce;
            var delay = vm.StorageDelay + ((vm.StorageDelay - driver.DefinitionsLocked + takes) * rounds);
            running[vm.Vm] = (begins > delay ? begins : delay) + takes;
        }
        return running;
    }

    /// <summary>A request that came late, as after maintenance, says nothing about the next failover.</summary>
    private TimeSpan WithoutDelays(PastFailover failover) =>
        failover.Fenced - failover.Noticed + PastFailover.UsualSilence(failover.Request, config.Timers);

    /// <summary>In a failover, a container's start includes its waits. The forecast counts those as they would be now.</summary>
    private (ILookup<VmName, TimeSpan> InFailovers, ILookup<VmName, TimeSpan> Recent) StartsWithoutWaits()
    {
        var inFailovers = _past.SelectMany(f => f.Vms)
            .Where(vm => vm.Running >= vm.Started)
            .Select(vm => (vm.Vm, Took: vm.Running!.Value - vm.Started!.Value))
            .ToList();
        var waited = inFailovers.Where(start => config.Vms.GetValueOrDefault(start.Vm)?.Capabilities.StartsInPlace == false).ToHashSet();
        var recent = Starts.SelectMany(times => times, (times, took) => (times.Key, took));
        return (ByVm(inFailovers), ByVm(recent));

        ILookup<VmName, TimeSpan> ByVm(IEnumerable<(VmName Vm, TimeSpan Took)> starts) =>
            starts.Where(start => !waited.Contains(start)).ToLookup(start => start.Vm, start => start.Took);
    }

    /// <summary>The lower of two in the middle, because outliers are slow ones, such as the first start after a boot.</summary>
    private static TimeSpan? Median(IEnumerable<TimeSpan> times) =>
        times.Order().ToList() is [_, ..] all ? all[(all.Count - 1) / 2] : null;
}

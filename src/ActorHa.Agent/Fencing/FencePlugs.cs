using System.Collections.Concurrent;
using System.Collections.Immutable;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Agent.Fencing;

/// <summary>Makes the device of a plug, or says why it cannot.</summary>
public delegate IFenceDevice FenceDeviceFactory(string name, DeviceConfig device, string plug);

/// <summary>
/// The fence devices of all hosts, by the newest configuration. A host has fence levels, which are tried in order. A level has one or
/// more plugs that must all be off, so its result is the worst result of its plugs.
/// </summary>
public sealed class FencePlugs(FenceDeviceFactory make) : IAsyncDisposable
{
    private readonly Lock _lock = new();

    /// <summary>Allows one check at a time. Each sends many requests, so two at once could time out on a healthy chassis.</summary>
    private readonly SemaphoreSlim _checkLock = new(1);
    private readonly ConcurrentDictionary<(MemberName Host, int Level), SwitchStamp?[]> _stamps = new();
    private ImmutableSortedDictionary<MemberName, ImmutableArray<ImmutableArray<IFenceDevice>>> _levels =
        ImmutableSortedDictionary<MemberName, ImmutableArray<ImmutableArray<IFenceDevice>>>.Empty;
    private Dictionary<(FencePlug Plug, DeviceConfig Config), IFenceDevice> _devices = [];
    private ClusterState _state = ClusterState.Empty;
    private long _configNumber;

    /// <summary>This member.</summary>
    public MemberName Self { get; init; }

    /// <summary>This member's machine.</summary>
    public HostHardware? Hardware { get; init; }

    /// <summary>Whether this member uses the devices at all.</summary>
    public bool AreUsed => Volatile.Read(ref _state).Config.MayFence(Self);

    /// <summary>Applies a new state, and updates the devices if the configuration has changed. Returns those no longer used.</summary>
    public IReadOnlyList<IFenceDevice> UpdateState(ClusterState s)
    {
        lock (_lock)
        {
            _state = s;
            var unused = s.ConfigNumber == _configNumber ? [] : MakeDevices(s);
            Expect(s);
            return unused;
        }
    }

    /// <summary>Recreates the devices that use one of these secrets. Returns those no longer used.</summary>
    public IReadOnlyList<IFenceDevice> Renew(IReadOnlyCollection<string> secrets)
    {
        lock (_lock)
        {
            var outdated = _devices.Where(d => DeviceSecrets.Of(d.Key.Plug.Device, d.Key.Config).Any(secrets.Contains)).ToList();
            if (outdated.Count == 0) return [];
            _devices = _devices.Except(outdated).ToDictionary();
            MakeDevices(_state);
            Expect(_state);
            return [.. outdated.Select(d => d.Value)];
        }
    }

    /// <summary>A fingerprint of the host's configured plugs; null = there is nothing to check.</summary>
    /// <remarks>This takes no lock, because the calling actor must not wait while devices are created.</remarks>
    public string? Fingerprint(MemberName host) =>
        Arming.Fingerprint(Volatile.Read(ref _state), host) is { Length: > 0 } fingerprint ? fingerprint : null;

    /// <summary>Takes a stamp from each of the host's plugs. It limits how long a power-off command can take effect.</summary>
    public void Stamp(MemberName host)
    {
        var levels = _levels.GetValueOrDefault(host, []);
        for (var i = 0; i < levels.Length; i++) _stamps[(host, i)] = [.. levels[i].Select(d => d.Stamp())];
    }

    /// <summary>Tells each of the host's plugs to which order the next power commands belong.</summary>
    public void NameOrder(MemberName host, FenceOrder order)
    {
        lock (_lock)
        {
            var name = PowerOrderName.Of(order, _state.Host(host));
            foreach (var plug in _levels.GetValueOrDefault(host, []).SelectMany(level => level)) plug.NameOrder(name);
        }
    }

    /// <summary>Reads all plugs of a level: off only when all are.</summary>
    public async Task<PowerReading> ReadAsync(MemberName host, int level, TimeSpan timeout, CancellationToken cancel)
    {
        var plugs = Plugs(host, level);
        if (plugs.IsEmpty) return PowerReading.Unknown("no fence device");
        var readings = await Task.WhenAll(plugs.Select(p => p.ReadAsync(timeout, cancel)));
        if (readings.Length == 1) return readings[0];
        var source = string.Join(" + ", readings.Select(reading => reading.Source));
        var detail = string.Join("; ", readings.Select(reading => reading.Detail));
        return new PowerReading(CombinedPower(readings), source, detail);
    }

    /// <summary>Powers all plugs of a level off, with the stamps taken before the journal permitted it.</summary>
    public async Task<PowerCommandEnded> OffAsync(MemberName host, int level, TimeSpan timeout, CancellationToken cancel)
    {
        var plugs = Plugs(host, level);
        var stamps = _stamps.GetValueOrDefault((host, level)) ?? [];
        var commands = plugs.Select((plug, i) => plug.ForceOffAsync(i < stamps.Length ? stamps[i] : null, timeout, cancel));
        return CombinedAnswer(await Task.WhenAll(commands));
    }

    /// <summary>
    /// Powers all plugs of the host on, those of the given level last, and returns that level's answer. A level that was tried without a
    /// proof may still have cut the power.
    /// </summary>
    public async Task<PowerCommandEnded> OnAsync(MemberName host, int level, TimeSpan timeout, CancellationToken cancel)
    {
        var asked = Plugs(host, level);
        var others = _levels.GetValueOrDefault(host, []).SelectMany(l => l).Except(asked);
        await Task.WhenAll(others.Select(p => p.PowerOnAsync(timeout, cancel)));
        return CombinedAnswer(await Task.WhenAll(asked.Select(p => p.PowerOnAsync(timeout, cancel))));
    }

    /// <summary>
    /// Checks every plug of every level. Before fencing is armed, all levels must be ready, because the "off" of a wrong plug at any
    /// level would count as proof. Afterwards one ready level is enough, so that a silent device does not disarm the others. A plug that
    /// is known to belong to another machine always fails the check.
    /// </summary>
    /// <param name="host">The host to be protected.</param>
    /// <param name="fingerprint">The fingerprint of the host's plugs.</param>
    /// <param name="alive">Whether the host sends heartbeats. Only then does a reading show that a plug is the host's.</param>
    /// <param name="timeout">The timeout of each request to a device.</param>
    /// <param name="now">The timestamp of the result.</param>
    /// <param name="cancel">Cancels the check.</param>
    public async Task<Protection> CheckAsync(
        MemberName host, string fingerprint, bool alive, TimeSpan timeout, Instant now, CancellationToken cancel)
    {
        ImmutableArray<ImmutableArray<IFenceDevice>> levels;
        ImmutableArray<string> macs;
        bool armed;
        lock (_lock)
        {
            levels = _levels.GetValueOrDefault(host, []);
            macs = _state.Host(host).Macs;
            armed = _state.Host(host).Armed == fingerprint;
        }
        if (levels.IsEmpty) return new Protection(false, false, fingerprint, "no fence device is configured", now);
        if (macs.IsEmpty) return new Protection(false, false, fingerprint, "its own addresses are not known yet", now);
        var checks = new List<ProtectionCheck[]>();
        await _checkLock.WaitAsync(cancel);
        try
        {
            foreach (var level in levels)
            {
                var found = await Task.WhenAll(level.Select(d => d.CheckAsync(macs, timeout, cancel)));
                checks.Add([.. found.Select(c => Weigh(c, alive, armed))]);
            }
        }
        finally
        {
            _checkLock.Release();
        }
        return Summarize(checks, armed, fingerprint, now) with { ForeignGuids = ForeignGuidsOf(checks), Readings = ReadingsOf(checks) };
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var device in _devices.Values) await device.DisposeAsync();
    }

    private static Power CombinedPower(PowerReading[] readings)
    {
        var first = readings[0].Power;
        if (readings.All(reading => reading.Power == first)) return first;
        return readings.Any(reading => reading.Power == Power.On) ? Power.On : Power.Unknown;
    }

    private static ImmutableSortedDictionary<int, string> ForeignGuidsOf(List<ProtectionCheck[]> checks) => checks
        .Select((plugs, level) => KeyValuePair.Create(level, string.Join(" + ", plugs.Select(c => c.ForeignGuid).OfType<string>())))
        .Where(level => level.Value.Length > 0)
        .ToImmutableSortedDictionary();

    private static ImmutableSortedDictionary<int, Power> ReadingsOf(List<ProtectionCheck[]> checks) => checks.Index()
        .Where(level => level.Item.All(c => c.Ready || c.Shown is not null))
        .ToImmutableSortedDictionary(level => level.Index, level => level.Item.All(c => c.Shown == Power.Off) ? Power.Off : Power.On);

    private static Protection Summarize(List<ProtectionCheck[]> checks, bool armed, string fingerprint, Instant now)
    {
        var readyLevels = checks.FindAll(level => level.All(c => c.Ready));
        var hasWrongPlug = checks.Exists(level => level.Any(c => c.Wrong));
        var detail = string.Join(" | ", checks.Select(level => string.Join("; ", level.Select(c => c.Detail))));
        var neededLevels = armed ? 1 : checks.Count;
        if (hasWrongPlug || readyLevels.Count < neededLevels) return new Protection(false, hasWrongPlug, fingerprint, detail, now);
        ImmutableArray<string> warnings = [.. checks.SelectMany(level => level).Select(c => c.Warning).OfType<string>()];
        ImmutableArray<int> identifying =
            [.. Enumerable.Range(0, checks.Count).Where(level => checks[level].All(c => c is { Ready: true, IdentifiesHost: true }))];
        return new Protection(true, false, fingerprint, string.Join("; warning: ", [detail, .. warnings]), now)
        {
            RoundTrip = readyLevels[0].Max(c => c.RoundTrip),
            Warnings = warnings,
            IdentifiesHost = identifying.Length == checks.Count,
            IdentifyingLevels = identifying,
        };
    }

    /// <summary>Tells each device which machine and which boot it should find at its plug.</summary>
    private void Expect(ClusterState s)
    {
        foreach (var (host, levels) in _levels)
        {
            var hardware = HardwareRules.Distinguishing(s, host);
            var others = HardwareRules.UuidsOfOthers(s, host, Hardware);
            foreach (var device in levels.SelectMany(level => level))
            {
                device.Exclude(others);
                device.Expect(hardware, s.Host(host).Joined);
            }
        }
    }

    /// <summary>Creates the devices of a configuration, reusing unchanged ones. Returns those no longer used.</summary>
    private List<IFenceDevice> MakeDevices(ClusterState s)
    {
        var before = _devices;
        _configNumber = s.ConfigNumber;
        _devices = [];
        _levels = s.Config.Hosts.ToImmutableSortedDictionary(
            host => host.Key,
            host => host.Value.Fencing
                .Select(level => level.Plugs.Select(plug => GetOrMakeDevice(s, plug, before)).ToImmutableArray())
                .ToImmutableArray());
        return [.. before.Values.Except(_devices.Values)];
    }

    private IFenceDevice GetOrMakeDevice(ClusterState s, FencePlug plug, Dictionary<(FencePlug, DeviceConfig), IFenceDevice> before)
    {
        var config = s.Config.Devices.GetValueOrDefault(plug.Device)
            ?? throw new InvalidOperationException($"no device {plug.Device} in configuration {s.ConfigNumber}");
        var key = (plug, config);
        if (_devices.TryGetValue(key, out var made)) return made;
        return _devices[key] = before.GetValueOrDefault(key) ?? make(plug.Device, config, plug.Plug);
    }

    private ImmutableArray<IFenceDevice> Plugs(MemberName host, int level)
    {
        lock (_lock)
        {
            var levels = _levels.GetValueOrDefault(host, []);
            return levels.IsEmpty ? [] : levels[level % levels.Length];
        }
    }

    /// <summary>
    /// Adjusts the check of a plug that cannot identify its host. Such a plug must once report power on while the host sends heartbeats.
    /// Power off is normal after a fence, but during heartbeats it shows that the plug does not protect the host.
    /// </summary>
    public static ProtectionCheck Weigh(ProtectionCheck check, bool alive, bool armed) => check switch
    {
        { Ready: true, PreventsArming: true } when !armed => check with { Ready = false, Detail = check.Warning!, Warning = null },
        { Ready: true, Shown: Power.On } when !alive && !armed => check with
        {
            Ready = false,
            Detail = $"{check.Detail}; not armed until the host sends heartbeats while the plug reports power on",
        },
        { Ready: false, Shown: Power.Off or Power.NoLoad } when !alive && armed =>
            check with { Ready = true, Detail = $"{check.Detail}, but it was verified while the host was running" },
        { Ready: false, Shown: Power.Off or Power.NoLoad } when alive => check with
        {
            Detail = $"{check.Detail}, but the host sends heartbeats: the plug belongs to another machine, or the device is wrong",
        },
        _ => check,
    };

    private static PowerCommandEnded CombinedAnswer(SwitchAnswer[] answers)
    {
        var detail = string.Join("; ", answers.Select(a => a.Detail));
        return new PowerCommandEnded(
            Answered: answers.All(a => a.Result != SwitchResult.Unanswered),
            Refused: answers.Length == 0 || answers.Any(a => a.Result is SwitchResult.Refused or SwitchResult.NotSent),
            answers.Length == 0 ? "no fence device" : detail);
    }
}

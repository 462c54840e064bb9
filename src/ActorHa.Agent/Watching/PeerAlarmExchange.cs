using System.Buffers.Binary;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Watching;

/// <summary>
/// Exchanges each member's local alarms and observations through its quorum probes ("pulses"), the periodic writes by which a member tests
/// that etcd has a majority. The probes are stored in etcd beside the journal,
/// so they arrive even without the management cluster. No decision depends on them.
/// </summary>
/// <param name="self">This member.</param>
/// <param name="own">Returns this member's local alarms.</param>
/// <param name="time">The clock.</param>
public sealed class PeerAlarmExchange(MemberName self, Func<IEnumerable<AlarmDto>> own, TimeProvider time)
{
    private const int MaxAlarms = 8;
    private const int MaxAlarmLength = 400;
    private const int MaxPaused = 100;
    private const int MaxReplicas = 250;

    /// <summary>A dead member's last probe stays in etcd, so its alarms are ignored after this time.</summary>
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly Dictionary<MemberName, Note> _heard = [];
    private readonly SharedFindings _findings = new(time);
    private byte[] _written = [];

    /// <summary>The alarms in the other members' recent probes.</summary>
    public IReadOnlyList<AlarmDto> Alarms
    {
        get
        {
            lock (_lock) return [.. Current().SelectMany(note => note.Alarms)];
        }
    }

    /// <summary>The alarms that make the site unhealthy, and that only other members can see.</summary>
    public IReadOnlyList<AlarmDto> Findings
    {
        get
        {
            lock (_lock) return _findings.OnlyOfOthers(Current().SelectMany(note => note.Findings));
        }
    }

    /// <summary>Why another member's check of this host's fence devices has failed; null = none has.</summary>
    public string? OwnFenceFault
    {
        get
        {
            lock (_lock)
                return Current().Select(note => note.FenceFaults?.GetValueOrDefault(self.Value)).FirstOrDefault(why => why is not null);
        }
    }

    /// <summary>All alarms of this member's own status, except those of other members.</summary>
    public Func<IEnumerable<AlarmDto>> StatusAlarmsHere { get; init; } = () => [];

    /// <summary>This member's checks of the hosts' fence devices.</summary>
    public Func<IReadOnlyDictionary<MemberName, Protection>?> FenceChecksHere { get; init; } = () => null;

    /// <summary>The VMs whose guests are paused on this member.</summary>
    public Func<IEnumerable<VmName>> PausedHere { get; init; } = () => [];

    /// <summary>How much of the VMs that this member is migrating away has been copied, in percent.</summary>
    public Func<IReadOnlyDictionary<VmName, int>?> CopiedHere { get; init; } = () => null;

    /// <summary>See <see cref="SenderClocks.Replicas"/>.</summary>
    public Func<IEnumerable<(VmName Vm, ReplicaSnapshot Snapshot)>> SnapshotsHere { get; init; } = () => [];

    /// <summary>The etcd voters that this member does not reach.</summary>
    public Func<IEnumerable<MemberName>> UnreachedHere { get; init; } = () => [];

    /// <summary>The state of Proxmox VE's quorum on this host.</summary>
    public Func<string?> ProxmoxQuorumHere { get; init; } = () => null;

    /// <summary>Whether an alarm has come from another member.</summary>
    public bool IsRelayed(AlarmDto alarm) => Alarms.Contains(alarm) && !own().Contains(alarm);

    /// <summary>The state of Proxmox VE's quorum, as a host reports it; null = it reports none.</summary>
    public string? ProxmoxQuorumOn(MemberName host)
    {
        if (host == self) return ProxmoxQuorumHere();
        lock (_lock) return _heard.TryGetValue(host, out var note) && time.GetElapsedTime(note.At) < MaxAge ? note.ProxmoxQuorum : null;
    }

    /// <summary>
    /// The etcd voters that another member cannot reach; null if it names none. The list is sent in quorum probes, because one broken link
    /// can split the management cluster.
    /// </summary>
    public IReadOnlyCollection<MemberName>? UnreachedBy(MemberName member)
    {
        lock (_lock)
            return _heard.TryGetValue(member, out var note) && time.GetElapsedTime(note.At) < MaxAge ? note.Unreached : null;
    }

    /// <summary>The newest snapshot that a host says it has of a replicated VM, without its name; null = none.</summary>
    public ReplicaSnapshot? SnapshotOn(MemberName host, VmName vm)
    {
        if (host == self) return SnapshotsHere().FirstOrDefault(replica => replica.Vm == vm).Snapshot;
        lock (_lock)
            return _heard.GetValueOrDefault(host)?.Replicas is { } told && told.TryGetValue(vm.Value, out var at) ? new("", at) : null;
    }

    /// <summary>A migration's progress as its source host reports it; null = no report.</summary>
    public int? CopiedPercent(MemberName host, VmName vm)
    {
        if (host == self) return CopiedHere() is { } own && own.TryGetValue(vm, out var percent) ? percent : null;
        lock (_lock) return _heard.GetValueOrDefault(host)?.Copied is { } told && told.TryGetValue(vm.Value, out var said) ? said : null;
    }

    /// <summary>Whether a host says that this VM's guest is paused there.</summary>
    public bool IsPaused(MemberName host, VmName vm)
    {
        if (host == self) return PausedHere().Contains(vm);
        lock (_lock)
            return _heard.TryGetValue(host, out var note) && time.GetElapsedTime(note.At) < MaxAge && note.Paused.Contains(vm.Value);
    }

    /// <summary>Encodes this member's probe: its time, followed by its alarms and observations.</summary>
    /// <param name="sent">Its time.</param>
    /// <param name="onlyIfChanged">The result is empty if the last probe has said the same.</param>
    public byte[] Write(Instant sent, bool onlyIfChanged = false)
    {
        // Each kind of alarm gets a place before any gets a second.
        var inTurn = own().GroupBy(a => a.Name).SelectMany(kind => kind.Index()).OrderBy(a => a.Index).Select(a => a.Item);
        var shared = inTurn.Take(MaxAlarms).ToList();
        var notes = shared.ConvertAll(ItemOf);
        if (FindingsHere(shared) is { Count: > 0 } findings) notes.Add(new Item(Findings: findings));
        if (FenceFaultsHere() is { Count: > 0 } faults) notes.Add(new Item(FenceFaults: faults));
        if (PausedHere().Take(MaxPaused).Select(vm => vm.Value).ToList() is { Count: > 0 } paused) notes.Add(new Item(Paused: paused));
        if (CopiedHere()?.Take(MaxPaused).ToDictionary(vm => vm.Key.Value, vm => vm.Value) is { Count: > 0 } copied)
            notes.Add(new Item(Copied: copied));
        if (ReplicasHere() is { Count: > 0 } replicas) notes.Add(new Item(Replicas: replicas));
        if (UnreachedHere().Select(voter => voter.Value).ToList() is { Count: > 0 } unreached) notes.Add(new Item(Unreached: unreached));
        if (ProxmoxQuorumHere() is { } quorum) notes.Add(new Item(ProxmoxQuorum: quorum));
        var text = notes.Count > 0 ? JsonSerializer.SerializeToUtf8Bytes(notes, ApiContract.Json) : [];
        if (onlyIfChanged && text.SequenceEqual(_written)) return [];

        _written = text;
        var pulse = new byte[sizeof(long) + text.Length];
        BinaryPrimitives.WriteInt64LittleEndian(pulse, sent.Ticks);
        text.CopyTo(pulse, sizeof(long));
        return pulse;
    }

    /// <summary>A probe's timestamp as text, which distinguishes it from the member's other probes.</summary>
    public static string SignOf(ReadOnlyMemory<byte> pulse) => Convert.ToHexString(pulse.Span[..Math.Min(sizeof(long), pulse.Length)]);

    /// <summary>Records the newest probe of each member.</summary>
    public void Read(IReadOnlyDictionary<MemberName, ReadOnlyMemory<byte>> pulses)
    {
        lock (_lock)
        {
            foreach (var (member, pulse) in pulses)
            {
                // A second machine that uses a member's name is reported by another alarm.
                if (member == self || Namesakes.MemberOf(member) is not null) continue;
                var sign = SignOf(pulse);
                if (_heard.GetValueOrDefault(member)?.Sign != sign) _heard[member] = NoteOf(sign, Parse(pulse));
            }
        }
    }

    private IEnumerable<Note> Current() =>
        _heard.Where(note => time.GetElapsedTime(note.Value.At) < MaxAge).OrderBy(note => note.Key).Select(note => note.Value);

    private List<Item> FindingsHere(List<AlarmDto> shared)
    {
        var alarms = StatusAlarmsHere().ToList();
        lock (_lock) return _findings.ToShare(alarms, shared).ConvertAll(ItemOf);
    }

    private Dictionary<string, string>? FenceFaultsHere() => FenceChecksHere()
        ?.Where(check => !check.Value.Ready)
        .ToDictionary(check => check.Key.Value, check => PlainText.Short(check.Value.Detail, MaxAlarmLength));

    private Dictionary<string, DateTimeOffset> ReplicasHere() =>
        SnapshotsHere().Take(MaxReplicas).ToDictionary(replica => replica.Vm.Value, replica => replica.Snapshot.TakenAt);

    private static Item ItemOf(AlarmDto alarm) => new(
        alarm.Name,
        PlainText.Short(alarm.Because, MaxAlarmLength),
        alarm.Since,
        Subject: alarm.Subject is null ? null : PlainText.Short(alarm.Subject, AlarmIdentity.MaxSubjectLength));

    private Note NoteOf(string sign, List<Item> items)
    {
        return new Note(sign, time.GetTimestamp(), AlarmsIn(items), [.. items.SelectMany(n => n.Paused ?? []).Take(MaxPaused)])
        {
            Findings = AlarmsIn(items.SelectMany(n => n.Findings ?? [])),
            FenceFaults = items.Find(n => n.FenceFaults is not null)?.FenceFaults,
            Copied = items.Find(n => n.Copied is not null)?.Copied,
            ProxmoxQuorum = items.Find(n => n.ProxmoxQuorum is not null)?.ProxmoxQuorum,
            Replicas = items.Find(n => n.Replicas is not null)?.Replicas,
            Unreached = items.Find(n => n.Unreached is not null)?.Unreached!.Select(voter => new MemberName(voter)).ToList(),
        };
    }

    private static List<AlarmDto> AlarmsIn(IEnumerable<Item?> items) =>
    [
        .. items.Where(n => n is { Name: not null, Because: not null })
            .Select(n => new AlarmDto(n!.Name!, n.Because!, n.Since) { Subject = n.Subject })
            .Take(MaxAlarms),
    ];

    /// <summary>An unreadable probe is ignored, because another version may have written it.</summary>
    private static List<Item> Parse(ReadOnlyMemory<byte> pulse)
    {
        if (pulse.Length <= sizeof(long)) return [];
        try
        {
            return [.. (JsonSerializer.Deserialize<List<Item?>>(pulse.Span[sizeof(long)..], ApiContract.Json) ?? []).OfType<Item>()];
        }
        catch (JsonException)
        {
            return [];
        }
    }

    private sealed record Note(string Sign, long At, IReadOnlyList<AlarmDto> Alarms, IReadOnlyList<string> Paused)
    {
        public IReadOnlyList<AlarmDto> Findings { get; init; } = [];

        public IReadOnlyDictionary<string, string>? FenceFaults { get; init; }

        public IReadOnlyDictionary<string, int>? Copied { get; init; }

        public IReadOnlyDictionary<string, DateTimeOffset>? Replicas { get; init; }

        public IReadOnlyList<MemberName>? Unreached { get; init; }

        public string? ProxmoxQuorum { get; init; }
    }

    /// <summary>An item of a probe: an alarm, which has a name, or one of the other lists.</summary>
    private sealed record Item(
        string? Name = null,
        string? Because = null,
        DateTimeOffset? Since = null,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IReadOnlyList<string>? Paused = null,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IReadOnlyDictionary<string, int>? Copied = null,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Subject = null,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] Dictionary<string, DateTimeOffset>? Replicas = null,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IReadOnlyList<string>? Unreached = null,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? ProxmoxQuorum = null,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IReadOnlyList<Item?>? Findings = null,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] Dictionary<string, string>? FenceFaults = null);
}

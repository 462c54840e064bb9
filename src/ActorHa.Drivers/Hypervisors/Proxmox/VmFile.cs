using System.Globalization;
using ActorHa.Configuration.Proxmox;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>A numbered setting of a VM, such as <c>net0</c>.</summary>
/// <param name="Key">Its key.</param>
/// <param name="Value">Its value.</param>
/// <param name="IsPending">It takes effect at the next start.</param>
internal sealed record VmSetting(string Key, ProxmoxValue Value, bool IsPending)
{
    /// <summary>Its name in messages.</summary>
    internal string Label => IsPending ? $"pending {Key}" : Key;
}

/// <summary>
/// A VM's configuration file: <c>key: value</c> lines. Sections follow for changes that wait for the next start, and for snapshots; what
/// they say does not count now.
/// </summary>
internal sealed class VmFile
{
    private const long DefaultMemoryMb = 512;
    private readonly Dictionary<string, string> _now = [];
    private readonly Dictionary<string, string> _next = [];
    private readonly List<ProxmoxVmLine> _lines = [];

    /// <summary>Reads it.</summary>
    /// <param name="node">In whose directory it stands: that node has the VM.</param>
    /// <param name="text">What stands in it.</param>
    internal VmFile(MemberName node, string text)
    {
        Node = node;
        foreach (var line in ProxmoxVmLine.Read(text).Where(l => l.Section != ProxmoxVmSection.Other))
        {
            var isPending = line.Section == ProxmoxVmSection.Pending;
            HasPending |= isPending;
            if (line.Key is { } key) (isPending ? _next : _now)[key] = line.Value;
            _lines.Add(line);
        }
    }

    /// <summary>In whose directory it stands.</summary>
    internal MemberName Node { get; }

    internal ProxmoxKind Kind { get; init; } = ProxmoxKind.Vm;

    /// <summary>See <see cref="ContainerTies"/>.</summary>
    internal IEnumerable<string> Ties(IReadOnlyDictionary<string, ProxmoxStorage> storages) =>
        _lines.Select(line => ContainerTies.Of(line, storages.Values)).OfType<string>().Distinct();

    /// <summary>The settings that Proxmox hands to LXC as they are. Their keys can repeat.</summary>
    internal IEnumerable<ProxmoxVmLine> RawSettings => _lines.Where(line => line.Key?.StartsWith("lxc.", StringComparison.Ordinal) == true);

    /// <summary>The paths of the host that those settings mount.</summary>
    internal IEnumerable<LxcMountEntry> MountEntries => _lines.Select(LxcMountEntry.Of).OfType<LxcMountEntry>();

    /// <summary>Those of them that are folders of a shared storage, and that the container writes to.</summary>
    internal IEnumerable<string> SharedEntries(IReadOnlyDictionary<string, ProxmoxStorage> storages) =>
        MountEntries.Where(entry => entry.IsWritableFolder && entry.IsShared(storages.Values)).Select(entry => entry.Source);

    /// <summary>The folders of the host, or of a storage, that a container writes to.</summary>
    internal IEnumerable<Drive> Folders => AllDrives.Where(drive => drive.IsFolder && !drive.Value.Is("ro"));

    /// <summary>Who works on it, or did when its node died; null = nobody.</summary>
    internal string? Lock => _now.GetValueOrDefault("lock");

    /// <summary>See <see cref="ProxmoxIdentity"/>.</summary>
    internal string? Identity => ProxmoxIdentity.Of(Value);

    /// <summary>A migration is running, or was broken off.</summary>
    internal bool IsMigrating => Lock == "migrate";

    /// <summary>Its next start loads saved memory.</summary>
    internal bool HasSavedMemory => _now.ContainsKey("vmstate");

    /// <summary>Its memory was saved completely.</summary>
    internal bool IsHibernated => HasSavedMemory && Lock == "suspended";

    /// <summary>The drives that it has now or gets at its next start.</summary>
    internal IEnumerable<Drive> AllDrives =>
        Numbered(_now, false, Drive.Kinds).Concat(Numbered(_next, true, Drive.Kinds)).Select(s => new Drive(s)).DistinctBy(d => d.Identity);

    /// <summary>The drives that its next start opens.</summary>
    internal IEnumerable<Drive> NextDrives => Next(Drive.Kinds).Select(s => new Drive(s));

    /// <summary>It is there to be copied, and never runs.</summary>
    internal bool IsTemplate => _now.GetValueOrDefault("template") == "1";

    /// <summary>Its node starts it at boot.</summary>
    internal bool StartsAtBoot => _now.GetValueOrDefault("onboot") == "1";

    /// <summary>Its tags.</summary>
    internal string[] Tags => ProxmoxValue.List(_now.GetValueOrDefault("tags", ""));

    /// <summary>Changes wait for its next start.</summary>
    private bool HasPending { get; }

    /// <summary>
    /// Whether it may be started from another node's directory as it stands there. What a start would write into it first (pending changes,
    /// a saved state, a lock) has to wait until it is ours; a network cable that somebody has pulled would be plugged in.
    /// </summary>
    internal bool MayStartInPlace =>
        DriverCapabilities.Of(Kind.Driver).StartsInPlace && !HasPending && Lock is null && !HasSavedMemory && !_now.Any(IsPulledCable);

    /// <summary>
    /// What it takes on a host, MiB, with what its process needs on top: all of its memory, for a balloon gives some back only while it
    /// can. Where a change waits for the next start, the larger.
    /// </summary>
    internal long MemoryMb => Kind.HostMemoryMb(Math.Max(Memory(_now) ?? DefaultMemoryMb, Memory(_next) ?? 0));

    /// <summary>Proxmox compares tags without regard to letter case, unless it is told otherwise.</summary>
    internal bool HasTag(string tag) => Tags.Contains(tag, StringComparer.OrdinalIgnoreCase);

    /// <summary>The numbered settings of these kinds that its running process has.</summary>
    internal IEnumerable<VmSetting> Now(params string[] kinds) => Numbered(_now, false, kinds);

    /// <summary>A setting of its running process; null where there is none.</summary>
    internal string? Value(string key) => _now.GetValueOrDefault(key);

    /// <summary>The numbered settings of these kinds as its next start has them, with the pending changes applied.</summary>
    internal IEnumerable<VmSetting> Next(params string[] kinds) =>
        Numbered(_now, false, kinds).Where(s => !_next.ContainsKey(s.Key) && !IsDeleted(s.Key)).Concat(Numbered(_next, true, kinds));

    /// <summary>A setting as its next start has it; null where there is none.</summary>
    internal string? NextValue(string key) => _next.GetValueOrDefault(key) ?? (IsDeleted(key) ? null : _now.GetValueOrDefault(key));

    /// <summary>A forced deletion is written <c>!scsi1</c>.</summary>
    private bool IsDeleted(string key) => ProxmoxValue.List(_next.GetValueOrDefault("delete", "")).Any(k => k.TrimStart('!') == key);

    private static IEnumerable<VmSetting> Numbered(Dictionary<string, string> section, bool isPending, string[] kinds) => section
        .Where(s => s.Key.TrimEnd([.. "0123456789"]) is var kind && (kind != s.Key || kind == "rootfs") && kinds.Contains(kind))
        .Select(s => new VmSetting(s.Key, new ProxmoxValue(s.Value), isPending));

    private static bool IsPulledCable(KeyValuePair<string, string> entry) =>
        entry.Key.StartsWith("net", StringComparison.Ordinal) && entry.Value.Split(',').Contains("link_down=1");

    /// <summary><c>2048</c>, or <c>current=2048</c>.</summary>
    private static long? Memory(Dictionary<string, string> section)
    {
        if (!section.TryGetValue("memory", out var text)) return null;
        var number = text.Split(',')[0].Split('=')[^1];
        return long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var mb) && mb <= int.MaxValue ? mb : null;
    }
}

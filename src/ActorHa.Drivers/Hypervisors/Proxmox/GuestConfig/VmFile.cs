using System.Globalization;
using ActorHa.Configuration.Proxmox;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>A numbered setting of a VM, such as <c>net0</c>.</summary>
/// <param name="Key">The setting's key.</param>
/// <param name="Value">The setting's value.</param>
/// <param name="IsPending">Whether the setting takes effect only at the next start.</param>
internal sealed record VmSetting(string Key, ProxmoxValue Value, bool IsPending)
{
    /// <summary>The setting's name in messages.</summary>
    internal string Label => IsPending ? $"pending {Key}" : Key;
}

/// <summary>
/// A VM's configuration file: <c>key: value</c> lines. Sections follow for changes that wait for the next start, and for snapshots; what
/// they say does not count now.
/// </summary>
internal sealed class VmFile
{
    private readonly ProxmoxVmSettings _settings;

    /// <summary>Parses a configuration.</summary>
    /// <param name="node">The node whose directory has the file, and which so owns the VM.</param>
    /// <param name="text">The file's content.</param>
    internal VmFile(MemberName node, string text)
    {
        (Node, Text) = (node, text);
        _settings = new(ProxmoxVmLine.Read(text));
    }

    /// <summary>The node whose directory has the file.</summary>
    internal MemberName Node { get; }

    /// <summary>The file's content, with its snapshots.</summary>
    internal string Text { get; }

    internal ProxmoxGuestKind Kind { get; init; } = ProxmoxGuestKind.Vm;

    /// <summary>See <see cref="ContainerHostDependencies"/>.</summary>
    internal IEnumerable<string> Ties(IReadOnlyDictionary<string, ProxmoxStorage> storages) =>
        _settings.Lines.Select(line => ContainerHostDependencies.Of(line, storages.Values)).OfType<string>().Distinct();

    /// <summary>The settings that Proxmox passes to LXC unchanged. Their keys can repeat.</summary>
    internal IEnumerable<ProxmoxVmLine> RawSettings =>
        _settings.Lines.Where(line => line.Key?.StartsWith("lxc.", StringComparison.Ordinal) == true);

    /// <summary>The paths of the host that those settings mount.</summary>
    internal IEnumerable<LxcMountEntry> MountEntries => _settings.Lines.Select(LxcMountEntry.Of).OfType<LxcMountEntry>();

    /// <summary>The raw mounts that are folders of a shared storage, and that the container writes to.</summary>
    internal IEnumerable<string> SharedEntries(IReadOnlyDictionary<string, ProxmoxStorage> storages) =>
        MountEntries.Where(entry => entry.IsWritableFolder && entry.IsShared(storages.Values)).Select(entry => entry.Source);

    /// <summary>The folders of the host, or of a storage, that a container writes to.</summary>
    internal IEnumerable<ProxmoxDrive> Folders => AllDrives.Where(drive => drive.IsFolder && !drive.Value.Is("ro"));

    /// <summary>The kind of task that has locked the VM, perhaps on a node that has died since; null = no lock.</summary>
    internal string? Lock => Value("lock");

    /// <summary>See <see cref="ProxmoxGuestIdentity"/>.</summary>
    internal string? Identity => ProxmoxGuestIdentity.Of(Value);

    /// <summary>A migration is running, or was broken off.</summary>
    internal bool IsMigrating => Lock == "migrate";

    /// <summary>The VM's next start loads saved memory.</summary>
    internal bool HasSavedMemory => _settings.Current.ContainsKey("vmstate");

    /// <summary>The VM's memory was saved completely.</summary>
    internal bool IsHibernated => HasSavedMemory && Lock == "suspended";

    /// <summary>The drives that it has now or gets at its next start.</summary>
    internal IEnumerable<ProxmoxDrive> AllDrives =>
        Numbered(isPending: false, ProxmoxDrive.Kinds)
            .Concat(Numbered(isPending: true, ProxmoxDrive.Kinds)).Select(s => new ProxmoxDrive(s)).DistinctBy(d => d.Identity);

    /// <summary>The drives that its next start opens.</summary>
    internal IEnumerable<ProxmoxDrive> NextDrives => Next(ProxmoxDrive.Kinds).Select(s => new ProxmoxDrive(s));

    /// <summary>Whether the VM is a template, which is only cloned and never runs.</summary>
    internal bool IsTemplate => Value("template") == "1";

    /// <summary>The VM's node starts it at boot.</summary>
    internal bool StartsAtBoot => Value("onboot") == "1";

    internal string[] Tags => ProxmoxValue.List(Value("tags") ?? "");

    /// <summary>Changes wait for its next start.</summary>
    private bool HasPending => _settings.FirstPendingLine is not null;

    /// <summary>
    /// Whether the VM may start while its configuration is still in another node's directory. It may not if the start has to write to the
    /// file (pending changes, saved memory, a lock), or if it would reconnect a network card with <c>link_down</c>.
    /// </summary>
    internal bool MayStartInPlace =>
        DriverCapabilities.Of(Kind.Driver).StartsInPlace && !HasPending && Lock is null && !HasSavedMemory
        && !_settings.Current.Any(IsPulledCable);

    /// <summary>
    /// The memory that the guest needs on a host, in MiB, including its process's overhead. Ballooning is ignored, because it is not
    /// reliable. With a pending change, the larger value counts.
    /// </summary>
    internal long MemoryMb => Kind.HostMemoryMb(
        Math.Max(Memory(Value("memory")) ?? ProxmoxVmSettings.DefaultMemoryMb, Memory(_settings.PendingValue("memory")) ?? 0));

    /// <summary>Whether the VM has a tag. Case is ignored, as Proxmox does by default.</summary>
    internal bool HasTag(string tag) => Tags.Contains(tag, StringComparer.OrdinalIgnoreCase);

    /// <summary>The numbered settings of these kinds that its running process has.</summary>
    internal IEnumerable<VmSetting> Now(params string[] kinds) => Numbered(isPending: false, kinds);

    /// <summary>A setting of its running process; null where there is none.</summary>
    internal string? Value(string key) => _settings.Value(key);

    /// <summary>The numbered settings of these kinds as its next start has them, with the pending changes applied.</summary>
    internal IEnumerable<VmSetting> Next(params string[] kinds) =>
        Numbered(isPending: false, kinds).Where(s => !_settings.Pending.ContainsKey(s.Key) && !IsDeleted(s.Key))
            .Concat(Numbered(isPending: true, kinds));

    /// <summary>A setting as its next start has it; null where there is none.</summary>
    internal string? NextValue(string key) => _settings.PendingValue(key) ?? (IsDeleted(key) ? null : Value(key));

    /// <summary>A forced deletion is written <c>!scsi1</c>.</summary>
    private bool IsDeleted(string key) => ProxmoxValue.List(_settings.PendingValue("delete") ?? "").Any(k => k.TrimStart('!') == key);

    private IEnumerable<VmSetting> Numbered(bool isPending, string[] kinds) => (isPending ? _settings.Pending : _settings.Current)
        .Where(s => s.Key.TrimEnd([.. "0123456789"]) is var kind && (kind != s.Key || kind == "rootfs") && kinds.Contains(kind))
        .Select(s => new VmSetting(s.Key, new ProxmoxValue(s.Value.Value), isPending));

    private static bool IsPulledCable(KeyValuePair<string, ProxmoxVmLine> entry) =>
        entry.Key.StartsWith("net", StringComparison.Ordinal) && entry.Value.Value.Split(',').Contains("link_down=1");

    /// <summary><c>2048</c>, or <c>current=2048</c>.</summary>
    private static long? Memory(string? text)
    {
        if (text is null) return null;
        var number = text.Split(',')[0].Split('=')[^1];
        return long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var mb) && mb <= int.MaxValue ? mb : null;
    }
}

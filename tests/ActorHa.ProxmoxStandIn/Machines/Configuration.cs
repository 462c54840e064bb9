namespace ActorHa.ProxmoxStandIn.Machines;

/// <summary>A VM's configuration file. Programs read it past the file system, as Proxmox's do, and write it through it.</summary>
internal sealed class Configuration
{
    private readonly StandInNode _node;
    private readonly string _where;
    private readonly List<string> _lines;

    private Configuration(StandInNode node, string where, string[] lines) => (_node, _where, _lines) = (node, where, [.. lines]);

    /// <summary>One for this node's folder that is not written yet.</summary>
    internal static Configuration New(StandInNode node, string id, string[] lines) =>
        new(node, $"nodes/{node.Name}/qemu-server/{id}.conf", lines);

    /// <summary>Reads it where it stands.</summary>
    /// <param name="node">Who reads.</param>
    /// <param name="id">The VM's number.</param>
    /// <param name="of">In whose folder it must stand.</param>
    /// <param name="code">Exit code where it does not.</param>
    internal static Configuration Read(StandInNode node, string id, string? of = null, int code = 255)
    {
        of ??= node.Name;
        var where = $"nodes/{of}/qemu-server/{id}.conf";
        try
        {
            return new Configuration(node, where, File.ReadAllLines(node.ConfigurationOf(id, of)));
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new PveException($"Configuration file '{where}' does not exist", code);
        }
    }

    /// <summary>That of a VM or a container of this node.</summary>
    internal static Configuration OfGuest(StandInNode node, string id)
    {
        var ofContainer = node.ConfigurationOf(id, node.Name, "lxc");
        return File.Exists(ofContainer) ? new(node, $"nodes/{node.Name}/lxc/{id}.conf", File.ReadAllLines(ofContainer)) : Read(node, id);
    }

    private int End => _lines.FindIndex(l => l.StartsWith('[')) is >= 0 and var at ? at : _lines.Count;

    /// <summary>What counts now: not what waits for a start, nor what snapshots hold.</summary>
    internal IEnumerable<string> Current => _lines.Take(End);

    /// <summary>The <c>uid</c> that it gets if its file has none; null = a random one.</summary>
    internal string? AdoptedUid { get; set; }

    /// <summary>The lines of all sections.</summary>
    internal IEnumerable<string> All => _lines;

    internal bool HasPending => _lines.Contains("[PENDING]");

    internal string? this[string key] =>
        Current.FirstOrDefault(l => l.StartsWith($"{key}: ", StringComparison.Ordinal))?[(key.Length + 2)..];

    /// <summary>Sets a key, or removes it.</summary>
    internal void Set(string key, string? value)
    {
        var at = _lines.FindIndex(0, End, l => l.StartsWith($"{key}: ", StringComparison.Ordinal));
        if (at >= 0) _lines.RemoveAt(at);
        if (value is not null) _lines.Insert(at >= 0 ? at : End, $"{key}: {value}");
    }

    /// <summary>pve-guest-common, <c>check_lock</c>.</summary>
    internal void MustBeUnlocked()
    {
        if (this["lock"] is { } held) throw new PveException($"VM is locked ({held})");
    }

    /// <summary>Sets a lock, unless there is one.</summary>
    internal void Lock(string name)
    {
        MustBeUnlocked();
        Set("lock", name);
    }

    /// <summary>Removes the <c>vmstate</c> line and its volume.</summary>
    internal void DeleteSavedMemory()
    {
        if (this["vmstate"] is { } volume) File.Delete(Snapshots.FileOf(_node, volume));
        Set("vmstate", null);
    }

    /// <summary>Adds a section with the current settings.</summary>
    internal void AddSnapshot(string name, string? memory) =>
        _lines.AddRange([$"[{name}]", .. Current, .. memory is null ? (string[])[] : [$"vmstate: {memory}"]]);

    /// <summary>A snapshot's settings; null if there is no such snapshot.</summary>
    internal Dictionary<string, string>? Snapshot(string name) => _lines.IndexOf($"[{name}]") is >= 0 and var at
        ? _lines.Skip(at + 1).TakeWhile(l => !l.StartsWith('[')).Select(l => l.Split(": ", 2)).ToDictionary(l => l[0], l => l[^1])
        : null;

    /// <summary>What waited for a start counts from now on.</summary>
    internal void Apply()
    {
        var from = _lines.IndexOf("[PENDING]");
        if (from < 0) return;
        var to = _lines.FindIndex(from + 1, l => l.StartsWith('[')) is >= 0 and var at ? at : _lines.Count;
        var changes = _lines.GetRange(from + 1, to - from - 1);
        _lines.RemoveRange(from, to - from);
        foreach (var change in changes.Select(c => c.Split(": ", 2)).Where(c => c.Length == 2)) Set(change[0], change[1]);
    }

    /// <summary>
    /// Writes it beside, and moves it to where it was read: nobody reads half of it. That stands still, or is refused, as the file system
    /// has it.
    /// </summary>
    internal void Write()
    {
        KeepIdentity();
        try
        {
            var path = Path.Combine(_node.Mount, _where);
            var beside = $"{path}.tmp.{Environment.ProcessId}";
            File.WriteAllText(beside, string.Concat(_lines.Select(l => l + "\n")));
            File.Move(beside, path, overwrite: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new PveException($"unable to write '/etc/pve/{_where}': {e.Message}");
        }
    }

    /// <summary>pve-guest-common, <c>write_config</c>: the stored identity stays. A guest without one gets one, unless it moves.</summary>
    private void KeepIdentity()
    {
        var stored = Path.Combine(_node.Tree, _where);
        var identity = GuestIdentity.In(File.Exists(stored) ? File.ReadAllLines(stored) : []);
        if (identity.Count == 0 && this["lock"] == "migrate") return;
        Set("meta", GuestIdentity.Merge(this["meta"], identity.Count > 0 ? identity : GuestIdentity.New(AdoptedUid)));
    }
}

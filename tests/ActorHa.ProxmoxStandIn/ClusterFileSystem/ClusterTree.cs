using System.Text;

namespace ActorHa.ProxmoxStandIn.ClusterFileSystem;

/// <summary>An operation ends with this error of Linux.</summary>
internal sealed class TreeException(int error) : Exception($"error {error}")
{
    internal int Error => error;
}

/// <summary>A file, folder or link as the kernel wants to know it.</summary>
internal sealed record Node(ulong Number, uint Mode, long Size, ulong Changed, string? Link = null);

/// <summary>
/// The cluster's files with the rules of pmxcfs: a VM's configuration stands in one node's folder only; without quorum nothing can be
/// written, and the modes say so; <c>.vmlist</c> tells who has which VM. What the real one is not known to do is refused and noted.
/// </summary>
internal sealed class ClusterTree(StandInNode node, Ring ring)
{
    private const int NotPermitted = 1, NoEntry = 2, Exists = 17, NotEmpty = 39, Folder = 16384, File = 32768, Link = 40960;
    private readonly Dictionary<string, ulong> _numbers = new() { ["/"] = 1 };
    private readonly Dictionary<ulong, string> _paths = new() { [1] = "/" };
    private readonly Lock _naming = new();
    private readonly long _started = DateTimeOffset.UtcNow.ToUnixTimeSeconds();

    internal Node Child(ulong parent, string name) => Look(Join(PathOf(parent), name));

    internal Node Look(ulong number) => Look(PathOf(number));

    private Node Look(string path)
    {
        if (LinkOf(path) is { } link) return new Node(NumberOf(path), Link | 0b111_101_101, link.Length, 0, link);
        // pve-cluster, measured: the owner's right to write comes back some seconds before a write succeeds.
        var may = ring.IsQuorate ? 0b010_000_000u : 0;
        if (Generated(path) is { } text) return new Node(NumberOf(path), File | 0b100_100_100, text.Length, 0);
        var info = new FileInfo(OnDisk(path));
        if (info.Exists) return new Node(NumberOf(path), File | 0b100_100_100 | may, info.Length, Seconds(info));
        if (!Directory.Exists(OnDisk(path))) throw new TreeException(NoEntry);
        return new Node(NumberOf(path), Folder | 0b101_101_101 | may, 0, Seconds(info));
    }

    private static ulong Seconds(FileSystemInfo info) => (ulong)Math.Max(0, new DateTimeOffset(info.LastWriteTimeUtc).ToUnixTimeSeconds());

    internal IReadOnlyList<(string Name, ulong Number)> List(ulong folder)
    {
        var path = PathOf(folder);
        var names = Directory.EnumerateFileSystemEntries(OnDisk(path)).Select(f => Path.GetFileName(f));
        if (path == "/") names = names.Concat([".vmlist", ".members", ".version", "local", .. StandInNode.Kinds.Keys]);
        return [(".", folder), ("..", folder), .. names.Select(n => (n, NumberOf(Join(path, n))))];
    }

    internal byte[] Read(ulong file, long offset, int size)
    {
        var path = PathOf(file);
        var all = Generated(path) ?? Do(() => System.IO.File.ReadAllBytes(OnDisk(path)));
        return offset >= all.Length ? [] : all[(int)offset..(int)Math.Min(all.Length, offset + size)];
    }

    internal void Write(ulong file, long offset, ReadOnlySpan<byte> data)
    {
        AwaitWrite();
        var bytes = data.ToArray();
        Do(() =>
        {
            using var open = new FileStream(OnDisk(PathOf(file)), FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
            open.Position = offset;
            open.Write(bytes);
            return true;
        });
    }

    internal void Cut(ulong file, long size)
    {
        AwaitWrite();
        Do(() =>
        {
            using var open = new FileStream(OnDisk(PathOf(file)), FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
            open.SetLength(size);
            return true;
        });
    }

    internal Node Create(ulong parent, string name)
    {
        AwaitWrite();
        var path = Join(PathOf(parent), name);
        MustBeTheOnlyOne(path, except: null);
        Do(() => System.IO.File.Create(OnDisk(path))).Dispose();
        return Look(path);
    }

    internal Node MakeDirectory(ulong parent, string name)
    {
        AwaitWrite();
        var path = Join(PathOf(parent), name);
        if (Directory.Exists(OnDisk(path))) throw new TreeException(Exists);
        Do(() => Directory.CreateDirectory(OnDisk(path)));
        return Look(path);
    }

    internal void Remove(ulong parent, string name)
    {
        AwaitWrite();
        var path = OnDisk(Join(PathOf(parent), name));
        if (System.IO.File.Exists(path)) System.IO.File.Delete(path);
        else if (!Directory.Exists(path)) throw new TreeException(NoEntry);
        else if (Directory.EnumerateFileSystemEntries(path).Any()) throw new TreeException(NotEmpty);
        else Directory.Delete(path);
    }

    internal void Rename(ulong parent, string name, ulong newParent, string newName)
    {
        AwaitWrite();
        var (from, to) = (Join(PathOf(parent), name), Join(PathOf(newParent), newName));
        if (Directory.Exists(OnDisk(from))) throw Unknown($"the move of the folder {from}", parent);
        MustBeTheOnlyOne(to, except: from);
        Do(() =>
        {
            System.IO.File.Move(OnDisk(from), OnDisk(to), overwrite: true);
            return true;
        });
    }

    /// <summary>What the real one is not known to allow.</summary>
    internal TreeException Unknown(string what, ulong on)
    {
        node.Refuse($"{what} on {PathOf(on)}");
        return new TreeException(NotPermitted);
    }

    private void AwaitWrite()
    {
        if (ring.AwaitWrite() is not 0 and var error) throw new TreeException(error);
    }

    /// <summary>A number has one configuration in the whole cluster (pve-cluster, measured).</summary>
    private void MustBeTheOnlyOne(string path, string? except)
    {
        if (path.Split('/') is not ["", "nodes", _, ("qemu-server" or "lxc") and var kind, var file]) return;
        foreach (var other in node.Nodes.Select(n => $"/nodes/{n}/{kind}/{file}"))
            if (other != path && other != except && System.IO.File.Exists(OnDisk(other))) throw new TreeException(Exists);
    }

    private static T Do<T>(Func<T> act)
    {
        try
        {
            return act();
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new TreeException(NoEntry);
        }
    }

    private string? LinkOf(string path) => path switch
    {
        "/local" => $"nodes/{node.Name}",
        "/qemu-server" or "/lxc" => $"nodes/{node.Name}{path}",
        _ => null,
    };

    private byte[]? Generated(string path) => path switch
    {
        "/.vmlist" => List(),
        "/.members" => Members(),
        "/.version" => Encoding.UTF8.GetBytes($"{{\n\"starttime\": {_started},\n\"vmlist\": 1\n}}\n"),
        _ => null,
    };

    private byte[] Members()
    {
        var nodes = node.Nodes.Select((name, i) => $"\"{name}\": {{ \"id\": {i + 1}, \"online\": {(ring.IsDown(name) ? 0 : 1)} }}");
        return Encoding.UTF8.GetBytes($"{{\n\"nodename\": \"{node.Name}\",\n\"nodelist\": {{\n{string.Join(",\n", nodes)}\n}}\n}}\n");
    }

    private byte[] List()
    {
        var vms = StandInNode.Kinds.SelectMany(kind => node.Nodes.SelectMany(n => node.VmsOf(n, kind.Key).Select(id => $$"""
            "{{id}}": { "node": "{{n}}", "type": "{{kind.Value}}", "version": {{VersionOf(node.ConfigurationOf(id, n, kind.Key))}} }
            """))).ToList();
        var ids = vms.Count == 0 ? "" : $",\n\"ids\": {{\n{string.Join(",\n", vms)}}}\n";
        return Encoding.UTF8.GetBytes($"{{\n\"version\": 1{ids}\n}}\n");
    }

    /// <summary>Another number after each write. Its width is fixed, so that a write does not change the size of the list.</summary>
    private static long VersionOf(string file) => 1_000_000_000 + System.IO.File.GetLastWriteTimeUtc(file).Ticks % 1_000_000_000;

    private string OnDisk(string path) => node.Tree + path;

    private static string Join(string folder, string name) => folder == "/" ? $"/{name}" : $"{folder}/{name}";

    private string PathOf(ulong number)
    {
        lock (_naming) return _paths[number];
    }

    /// <summary>A path has one number for ever: what is moved is another file for the kernel.</summary>
    private ulong NumberOf(string path)
    {
        lock (_naming)
        {
            if (_numbers.TryGetValue(path, out var known)) return known;
            var number = (ulong)_numbers.Count + 1;
            (_numbers[path], _paths[number]) = (number, path);
            return number;
        }
    }
}

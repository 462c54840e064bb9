using System.Text.RegularExpressions;

namespace ActorHa.Configuration;

/// <summary>A disk that a definition names.</summary>
/// <param name="File">The disk's path, or where it is on the network.</param>
/// <param name="MayShare">The arguments declare this disk read-only or shared, so another VM may use it too.</param>
/// <param name="Argument">Number of the argument that names it.</param>
public sealed record QemuDisk(string File, bool MayShare, int Argument);

/// <summary>The disks in the arguments of a virtual machine.</summary>
public static partial class QemuDisks
{
    /// <summary>Options whose value is a disk's file.</summary>
    private static readonly string[] Plain = ["-cdrom", "-hda", "-hdb", "-hdc", "-hdd", "-fda", "-fdb", "-sd", "-mtdblock", "-pflash"];

    /// <summary>Keys that say where on the network a disk is.</summary>
    private static readonly string[] LocationKeys =
        ["conf", "device", "export", "host", "image", "lun", "namespace", "path", "pool", "port", "portal", "server", "target", "volume"];

    /// <summary>All disks with a path of their own, or on the network.</summary>
    public static IEnumerable<QemuDisk> Of(IReadOnlyList<string> arguments)
    {
        var words = WordsOf(arguments);
        // With -snapshot a guest writes into a file of its own. That does not hold for -blockdev.
        var isSnapshot = arguments.Any(a => QemuArgumentParser.Option(a) == "-snapshot");
        var allShare = words.Exists(w =>
            w.Option == "-global" && w.Keys.Exists(k => Last(k.Key) == "share-rw" && QemuArgumentParser.IsOn(k.Value)));
        var common = Common(words);
        foreach (var word in words)
        {
            var mayShare = allShare || IsRead(word) || word.Names.Any(common.Contains) || (isSnapshot && FollowsSnapshot(word));
            foreach (var place in Places(word).Distinct()) yield return new(place, mayShare, word.At);
        }
    }

    /// <summary>The disks that the guest writes to, and whose flushes QEMU ignores.</summary>
    internal static IEnumerable<QemuDisk> Unflushed(IReadOnlyList<string> arguments)
    {
        var words = WordsOf(arguments);
        var unflushed = words.FindAll(word => word.Keys.Exists(IgnoresFlushes));

        // A format's node may have the option, and the node below it the file.
        var below = unflushed.SelectMany(word => word.Values("file")).ToList();
        unflushed.AddRange(words.Where(word => word.Option == "-blockdev" && word.Names.Any(below.Contains)));
        return Of(arguments).Where(disk => !disk.MayShare && unflushed.Exists(word => word.At == disk.Argument));

        static bool IgnoresFlushes((string Key, string Value) option) =>
            option is ("cache", "unsafe") || (Last(option.Key) == "no-flush" && QemuArgumentParser.IsOn(option.Value));
    }

    /// <summary>The images of the flash memory, where the firmware keeps its settings.</summary>
    internal static IEnumerable<string> VariableStores(IReadOnlyList<string> arguments)
    {
        var words = WordsOf(arguments);
        var nodes = words.Where(w => w.Option is "-machine" or "-M").SelectMany(w => w.Values("pflash1")).ToList();
        nodes.AddRange([.. words.Where(w => w.Option == "-blockdev" && w.Names.Any(nodes.Contains)).SelectMany(w => w.Values("file"))]);
        return words.Where(w => w.Option == "-pflash" || w.Values("if").Contains("pflash") || w.Names.Any(nodes.Contains))
            .SelectMany(Places);
    }

    private static List<OptionValue> WordsOf(IReadOnlyList<string> arguments) =>
        [.. arguments.Select((text, at) => new OptionValue(at > 0 ? QemuArgumentParser.Option(arguments[at - 1]) : "", text, at))];

    /// <summary>Normalises a path: <c>/dev//mapper/mail</c> becomes <c>/dev/mapper/mail</c>.</summary>
    internal static string PathOf(string file) =>
        (file.StartsWith('/') ? "/" : "") + string.Join('/', file.Split('/').Where(part => part is not ("" or ".")));

    /// <summary>The names of the block nodes that are read-only or shared, and of the nodes beneath them.</summary>
    private static HashSet<string> Common(List<OptionValue> words)
    {
        var nodes = words.Where(w => w.Option == "-blockdev").ToList();
        var below = nodes.SelectMany(n => n.Names.SelectMany(name => n.Values("file").Select(file => (Name: name, File: file))))
            .ToLookup(n => n.Name, n => n.File);
        var open = new Stack<string>(words.Where(IsSharingDevice).SelectMany(device => device.Values("drive"))
            .Concat(nodes.Where(IsRead).SelectMany(n => n.Names))
            .Concat(words.Where(w => w.Option is "-drive" or "-blockdev").SelectMany(w => w.Values("backing"))));
        var common = new HashSet<string>();
        while (open.TryPop(out var name))
            if (common.Add(name))
                foreach (var file in below[name]) open.Push(file);
        return common;
    }

    private static bool IsSharingDevice(OptionValue word)
    {
        if (word.Option != "-device") return false;
        return word.Says("share-rw") || word.Values("driver").Append(word.Text.Split(',')[0]).Any(d => d is "ide-cd" or "scsi-cd");
    }

    private static bool IsRead(OptionValue word)
    {
        if (word.Option == "-cdrom" || word.Values("media").Contains("cdrom")) return true;
        return word.Says("readonly") || word.Says("read-only") || word.Says("snapshot");
    }

    private static bool FollowsSnapshot(OptionValue word) => word.Option != "-blockdev" && !word.Values("snapshot").Any();

    /// <summary>Other options have a <c>file</c> as well, which is no disk: a secret, a table for the firmware.</summary>
    private static IEnumerable<string> Places(OptionValue word)
    {
        if (Plain.Contains(word.Option) || IsBareDisk(word)) return PlaceOf(word.Text);
        if (word.Option is not ("-drive" or "-blockdev")) return [];
        // A backing image is only read.
        var keys = word.Keys.FindAll(k => !k.Key.Split('.').Contains("backing"));
        var files = keys.Where(k => Last(k.Key) == "filename" || (k.Key == "file" && word.Option == "-drive"));
        return files.SelectMany(k => PlaceOf(k.Value)).Concat(OnNetwork(keys));
    }

    /// <summary>
    /// QEMU treats an argument without an option as the first hard disk. The path of QEMU itself gets a separate warning.
    /// </summary>
    private static bool IsBareDisk(OptionValue word) =>
        word is { Option: "", Text: ['/', _, ..] } && !QemuArgumentCheck.IsProgram(word.Text);

    private static IEnumerable<string> PlaceOf(string text)
    {
        if (Protocol().Match(text) is not { Success: true } protocol) return text.Length > 0 ? [PathOf(text)] : [];
        if (protocol.Groups[1].Value is "file" or "host_device") return [PathOf(text[protocol.Length..])];
        return Remote().IsMatch(protocol.Groups[1].Value) ? [text] : [];
    }

    /// <summary><c>driver=rbd,pool=vms,image=mail</c>, also below <c>file.</c></summary>
    private static IEnumerable<string> OnNetwork(List<(string Key, string Value)> keys)
    {
        var (key, driver) = keys.Find(k => Last(k.Key) == "driver" && Remote().IsMatch(k.Value));
        if (key is null) return [];
        var prefix = key[..^"driver".Length];
        var where = keys.Where(k => k.Key.StartsWith(prefix, StringComparison.Ordinal))
            .Select(k => (Key: k.Key[prefix.Length..], k.Value))
            .Where(k => LocationKeys.Contains(k.Key.Split('.')[0]))
            .Select(k => $"{k.Key}={k.Value}")
            .Order(StringComparer.Ordinal)
            .ToList();
        return where.Count > 0 ? [$"{driver}:{string.Join(',', where)}"] : [];
    }

    private static string Last(string key) => key[(key.LastIndexOf('.') + 1)..];

    [GeneratedRegex("^([^/:]+):")]
    private static partial Regex Protocol();

    [GeneratedRegex(@"^(rbd|nbd|iscsi|gluster|nfs|ssh|sheepdog|nvme)(\+[a-z]+)?\z")]
    private static partial Regex Remote();

    /// <summary>An argument, and the option that it is the value of.</summary>
    private sealed record OptionValue(string Option, string Text, int At)
    {
        public List<(string Key, string Value)> Keys { get; } = QemuArgumentParser.Options(Text);

        /// <summary>The names by which devices and other nodes refer to this node.</summary>
        public IEnumerable<string> Names => Values("id").Concat(Values("node-name"));

        /// <summary>None or one: of a key that stands twice the last counts.</summary>
        public IEnumerable<string> Values(string key) => Keys.Where(k => k.Key == key).Select(k => k.Value).TakeLast(1);

        public bool Says(string key) => QemuArgumentParser.Says(Text, key);
    }
}

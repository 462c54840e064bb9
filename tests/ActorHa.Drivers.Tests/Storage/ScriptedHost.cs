using ActorHa.Core;
using ActorHa.Drivers.Storage;
using ActorHa.Ports;

namespace ActorHa.Drivers.Tests.Storage;

/// <summary>
/// A host's kernel files and programs as texts, and a cluster that answers as the test says. ops/storage-lab has the real ones.
/// </summary>
internal sealed class ScriptedHost : StorageSystem, IStorageAuthority
{
    public static readonly VmName Vm = new("mail");

    public ScriptedHost() => Storage = new(this, _ => { }) { Authority = this };

    public HostStorage Storage { get; private set; }

    /// <summary>The paths that libvirt gives for the volumes of its pools.</summary>
    public Dictionary<string, string?> Volumes { get; } = [];

    public Dictionary<string, string> Files { get; } = [];

    /// <summary>Each path that exists, and where it leads.</summary>
    public Dictionary<string, string> Paths { get; } = [];

    /// <summary>By the beginning of the command line; null = it fails. Any other command succeeds in silence.</summary>
    public Dictionary<string, string?> Outputs { get; } = [];

    /// <summary>The command lines and the claims, in their order.</summary>
    public List<string> Steps { get; } = [];

    public string Variables { get; private set; } = "";

    public bool AllowsStart { get; set; } = true;

    public Func<IReadOnlyList<StorageClient>> Dead { get; set; } = () => [];

    /// <summary>The disks that VMs have left for others.</summary>
    public HashSet<string> Left { get; } = [];

    public long Index => 7;

    public Policies Policies { get; set; } = new();

    public override string? Read(string path) => Files.GetValueOrDefault(path);

    public override string? Resolve(string path) => Paths.GetValueOrDefault(path);

    /// <summary>Its devices' names may be those of this machine's.</summary>
    public override void DropCachedPages(string device)
    {
    }

    public override bool IsEmptyFolder(string path) => !List(path).Any();

    public override IEnumerable<string> List(string folder) => Files.Keys
        .Where(file => file.StartsWith($"{folder}/", StringComparison.Ordinal)).Select(file => file[(folder.Length + 1)..].Split('/')[0]);

    /// <summary>What a program that fails prints.</summary>
    public string Error { get; set; } = "refused";

    public override ProgramResult Run(TimeSpan timeout, string[] words, params (string Name, string Value)[] variables)
    {
        var line = string.Join(' ', words);
        Steps.Add(line);
        Variables = string.Join(' ', variables.Select(variable => $"{variable.Name}={variable.Value}"));
        var output = Outputs.Where(one => line.StartsWith(one.Key, StringComparison.Ordinal)).Select(one => one.Value).FirstOrDefault("");
        return output is null ? new(1, "", Error) : new(0, output, "");
    }

    public IReadOnlyList<StorageClient> Evictable(VmName vm) => Dead();

    public bool WasLeft(string disk) => Left.Contains(disk);

    public Task<AnswerCommand> ClaimAsync(VmName vm, DiskFacts facts)
    {
        Steps.Add("claim");
        return Task.FromResult(new AnswerCommand(0, AllowsStart, "", Index));
    }

    /// <summary>Drops the answers that the drivers keep for some seconds.</summary>
    public void Forget() => Storage = new(this, _ => { }) { Authority = this };

    public void HasDevice(string path, string name, params (string File, string Text)[] files)
    {
        Paths[path] = Paths[$"/dev/{name}"] = $"/dev/{name}";
        foreach (var (file, text) in files.Append(("dev", "1:1"))) Files[$"/sys/class/block/{name}/{file}"] = text;
    }

    /// <summary>Mounts a folder of the NFS server at the same path, on a local root file system.</summary>
    public void HasShare(string folder)
    {
        var before = Files.GetValueOrDefault("/proc/self/mountinfo", "1 0 8:1 / / rw - ext4 /dev/sda1 rw");
        Files["/proc/self/mountinfo"] = $"{before}\n2 1 0:9 / {folder} rw - nfs4 nas:{folder} rw,addr=192.0.2.9";
        (Paths["/"], Paths[folder]) = ("/", folder);
    }

    public Task<DiskFacts> LookAsync(params string[] paths) => LookAsync(new VmStorageParts(paths, []));

    public Task<DiskFacts> LookAsync(VmStorageParts vm) => Storage.LookAsync(Vm, () => vm, CancellationToken.None);

    public Task<StorageObstacle?> PrepareAsync(params string[] paths) => PrepareAsync(new VmStorageParts(paths, []));

    public Task<StorageObstacle?> PrepareAsync(VmStorageParts vm) => Storage.PrepareAsync(Vm, () => vm, CancellationToken.None);
}

using System.Net;
using System.Text.Json;
using System.Text.RegularExpressions;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Drivers.Fencing.FenceAgent;

namespace ActorHa.Drivers.Storage.Nfs;

/// <summary>Image files on NFSv4. A server keeps a dead client's locks and delegations for a whole lease, unless it is told.</summary>
internal sealed partial class NfsStorage(StorageSystem system) : IStorageKind
{
    private const string ByCommand = "nfs-command", ByRestart = "nfs";

    /// <summary>A blocked start is tried every three seconds.</summary>
    private static readonly TimeSpan UntilNextTry = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly ExpiringCache<List<StorageClient>> _clients = new(system.Time, TimeSpan.FromMinutes(10), TimeSpan.FromSeconds(25));

    public DiskFacts CheckLocks(VmStorageParts vm, DiskFacts facts, Policies policies)
    {
        // A file that is open through the page cache needs no lock to hold a start up: the server delegates it to its host.
        var cached = vm.UnlockedFiles.Where(file => file.IsCached).Select(file => file.Path);
        var held = MountsOf([.. vm.Paths, .. vm.FileSystems.Select(volume => volume.Path).OfType<string>(), .. cached]);
        // A tool that has just read any other file leaves a delegation too. That is worth an eviction, but no warning.
        foreach (var mount in held.Union(MountsOf(vm.UnlockedFiles.Select(file => file.Path))))
        {
            var isHeld = held.Contains(mount);
            try
            {
                var clients = _clients.Get((mount, policies.NfsCommand, policies.NfsEviction), () => OwnClients(mount, policies));
                var counted = clients.Select(client => isHeld ? client : client with { Lease = TimeSpan.Zero });
                facts = facts with { Clients = [.. facts.Clients.UnionBy(counted, client => (client.Place, client.Id))] };
            }
            catch (IOException e) when (e is not StorageTimeoutException)
            {
                var delay = new StorageDelay(
                    mount.Lease + UntilNextTry,
                    $"the NFS server {mount.Server.Address} keeps a dead host's locks for {Spans.Of(mount.Lease)}",
                    $"{PlainText.Short(e.Message, 200)}; or shorten the server's lease time");
                if (isHeld) facts = facts.WithDelay(delay);
            }
        }
        return facts;
    }

    public bool Evict(StorageClient client, VmStorageParts vm, Policies policies, Func<bool> isAllowed)
    {
        if (!policies.NfsEviction || !IPEndPoint.TryParse(client.Place, out var server)) return false;
        if (client.Kind == ByRestart) return !IsOwnName(client.Id) && NfsClientRestart.Announce(server, client.Id, isAllowed);
        if (client.Kind != ByCommand || policies.NfsCommand is not { } command || !ClientId().IsMatch(client.Id) || !isAllowed())
            return false;
        Run(command, server, "expire", client.Id);
        return true;
    }

    private List<NfsMount> MountsOf(IEnumerable<string> paths) =>
        [.. paths.Select(path => NfsMount.Of(system, path)).OfType<NfsMount>().Distinct()];

    /// <exception cref="IOException">
    /// This host's clients could not be evicted after its death; the message says what would help.
    /// </exception>
    private List<StorageClient> OwnClients(NfsMount mount, Policies policies)
    {
        if (!policies.NfsEviction) throw new IOException("turn policies.nfs-eviction on");
        if (policies.NfsCommand is { } command)
        {
            var ids = Run(command, mount.Server, "list")
                .Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
            if (ids.Length is 0 or > 16 || !ids.All(ClientId().IsMatch))
                throw new IOException("policies.nfs-command must list this host's client");
            return [.. ids.Order(StringComparer.Ordinal).Select(id => new StorageClient(ByCommand, $"{mount.Server}", id))];
        }

        var name = mount.OwnerName(system) ?? throw new IOException("mount it with vers=4.1 or later, or set policies.nfs-command");
        return NfsClientRestart.IsPossible(mount.Server, name)
            ? [new(ByRestart, $"{mount.Server}", name) { IsOfAnyBoot = true, Lease = mount.Lease + UntilNextTry }]
            : throw new IOException("set policies.nfs-command, because the server lets no host speak for another");
    }

    private bool IsOwnName(string name) => name.Split(' ', '/')[^1] == system.Read("/proc/sys/kernel/hostname");

    /// <summary>A program's error may repeat its arguments. Any of them may be a secret, and the error goes into the journal.</summary>
    private string Run(string command, IPEndPoint server, params string[] more)
    {
        string[] words = [.. JsonSerializer.Deserialize<string[]>(command)!.Select(word => word.Replace("{server}", $"{server.Address}"))];
        var result = system.Run(Timeout, [.. words, .. more]);
        var arguments = words[1..];
        var redactor = new SecretRedactor([.. arguments, .. SecretOptions.InCommand(arguments).Select(secret => secret.Value)]);
        return StorageSystem.Checked(words[0], result with { Errors = redactor.Clean(result.Errors) });
    }

    /// <summary>The allowed form of a client ID. It is strict because SSH passes the ID to a shell.</summary>
    [GeneratedRegex(@"^[0-9A-Za-z][0-9A-Za-z:._-]{0,99}\z")]
    private static partial Regex ClientId();
}

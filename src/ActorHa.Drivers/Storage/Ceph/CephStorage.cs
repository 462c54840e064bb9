using System.Net;
using System.Net.NetworkInformation;
using System.Text.Json;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors;

namespace ActorHa.Drivers.Storage.Ceph;

/// <summary>
/// Ceph images. The client that writes holds the image's lock, and Ceph waits until a dead one's watch has timed out. Removing the lock
/// also puts that client on the blocklist, so that none of its writes can arrive later.
/// </summary>
internal sealed class CephStorage(StorageSystem system) : IStorageKind
{
    private const string Kind = "ceph";

    /// <summary>Ceph's <c>osd_client_watch_timeout</c>.</summary>
    private static readonly TimeSpan WatchTimeout = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    /// <summary>The removal of a lock may have to wait until the dead host's OSDs are marked down, which takes over 20 s.</summary>
    private static readonly TimeSpan EvictionTimeout = TimeSpan.FromSeconds(35);

    private readonly LocalCephOsds _osds = new(system);

    private readonly ExpiringCache<List<StorageClient>> _clients = new(system.Time, TimeSpan.FromMinutes(10), TimeSpan.FromSeconds(25));

    public DiskFacts CheckLocks(VmStorageParts vm, DiskFacts facts, Policies policies)
    {
        foreach (var image in vm.Images)
        {
            try
            {
                var clients = _clients.Get((image.Spec, vm.Pid), () => OwnWatchers(vm, image));
                // A process that is still starting has not opened the image yet.
                if (vm.Pid > 0 && clients.Count == 0) _clients.Forget((image.Spec, vm.Pid));
                facts = facts with { Clients = facts.Clients.AddRange(clients) };
            }
            catch (Exception e) when (e is not StorageTimeoutException and (IOException or JsonException))
            {
                var delay = new StorageDelay(
                    WatchTimeout,
                    $"Ceph keeps a dead host's lock for {Spans.Of(WatchTimeout)}",
                    e is IOException
                        && ProgramLocator.OnPath("rbd") is null ? "install ceph-common" : $"make \"rbd status {image.Spec}\" work");
                facts = facts.WithDelay(delay);
            }
        }
        return vm.Images.Count > 0 ? facts.WithDelay(_osds.Delay()) : facts;
    }

    /// <summary>librbd names its lock after its watch.</summary>
    public bool Evict(StorageClient client, VmStorageParts vm, Policies policies, Func<bool> isAllowed)
    {
        if (client.Kind != Kind || vm.Images.FirstOrDefault(one => one.Spec == client.Place) is not { } image) return false;
        if (client.Id.Split(' ') is not [var name, var cookie] || !isAllowed()) return false;
        Rbd(vm, image, EvictionTimeout, "lock", "remove", "--", image.Spec, $"auto {cookie}", name);
        return true;
    }

    public bool IsSilent(VmStorageParts vm)
    {
        try
        {
            foreach (var image in vm.Images) OwnWatchers(vm, image);
            return false;
        }
        catch (Exception e) when (e is IOException or JsonException)
        {
            return e is StorageTimeoutException;
        }
    }

    /// <summary>The watchers with one of this host's addresses. Each is one process, and its name is never used again.</summary>
    internal static List<StorageClient> Watchers(string status, string spec, Func<IPAddress, bool> isOwn) =>
    [
        .. from watcher in JsonSerializer.Deserialize<Status>(status, JsonSerializerOptions.Web)?.Watchers ?? []
        where IPEndPoint.TryParse(watcher?.Address?.Split('/')[0] ?? "", out var at) && isOwn(at.Address)
        select new StorageClient(Kind, spec, $"client.{watcher.Client} {watcher.Cookie}"),
    ];

    private List<StorageClient> OwnWatchers(VmStorageParts vm, RbdImage image)
    {
        var own = NetworkInterface.GetAllNetworkInterfaces().SelectMany(card => card.GetIPProperties().UnicastAddresses)
            .Select(a => a.Address);
        return Watchers(Rbd(vm, image, Timeout, "status", "--format", "json", "--", image.Spec), image.Spec, own.ToHashSet().Contains);
    }

    /// <summary>The options go into a variable, because anybody can read a program's arguments.</summary>
    private string Rbd(VmStorageParts vm, RbdImage image, TimeSpan timeout, params string[] words)
    {
        var options = image.Options.Concat(RbdImage.Given(("key", vm.KeyOf(image)))).Select(option => $"--{option.Key}={option.Value}");
        return StorageSystem.Checked("rbd", system.Run(timeout, ["rbd", .. words], ("CEPH_ARGS", string.Join(' ', options))));
    }

    private sealed record Status(List<Watcher?>? Watchers);

    private sealed record Watcher(string? Address, ulong Client, ulong Cookie);
}

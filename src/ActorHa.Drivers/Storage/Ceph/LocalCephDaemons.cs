namespace ActorHa.Drivers.Storage.Ceph;

/// <summary>The OSDs and monitors on this host, and whether Ceph could do without them.</summary>
internal sealed class LocalCephDaemons(StorageSystem system)
{
    private const string Folder = "/var/lib/ceph";

    /// <summary>Both questions must be answered before the request of an update times out.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(8);

    private readonly ExpiringCache<string?> _answer = new(system.Time, TimeSpan.FromSeconds(5), TimeSpan.Zero);

    /// <summary>
    /// The IDs of the daemons of a kind. Packages keep one in <c>KIND/CLUSTER-ID</c>, and cephadm in <c>FSID/KIND.ID</c>.
    /// </summary>
    public static IEnumerable<string> IdsOf(StorageSystem system, string kind)
    {
        var ofPackages = system.List($"{Folder}/{kind}").Select(name => name.Split('-', 2)[^1]);
        var ofCephadm =
            from cluster in system.List(Folder)
            where Guid.TryParse(cluster, out _)
            from daemon in system.List($"{Folder}/{cluster}")
            where daemon.StartsWith($"{kind}.", StringComparison.Ordinal)
            select daemon[(kind.Length + 1)..];
        return ofPackages.Union(ofCephadm);
    }

    /// <summary>Why this host must not go down now; null = it may. A Ceph that cannot be asked has not agreed.</summary>
    public string? WhyNeeded() => _answer.Get(Folder, () => WhyNeeded("osd") ?? WhyNeeded("mon"));

    private string? WhyNeeded(string kind)
    {
        if (IdsOf(system, kind).ToList() is not [_, ..] ids) return null;
        string[] question = ["ceph", kind, "ok-to-stop", .. ids];
        try
        {
            system.Ask(Timeout, question);
            return null;
        }
        catch (IOException e)
        {
            return $"Ceph does not agree to its reboot ({string.Join(' ', question)}): {e.Message}";
        }
    }
}

namespace ActorHa.Drivers.Storage.Ceph;

/// <summary>The OSDs and monitors on this host, and whether Ceph could do without them.</summary>
internal sealed class LocalCephDaemons(StorageSystem system)
{
    private const string Folder = "/var/lib/ceph";

    /// <summary>Both questions must be answered before the request of an update times out.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(8);

    private readonly ExpiringCache<string?> _answer = new(system.Time, TimeSpan.FromSeconds(5), TimeSpan.Zero);

    /// <summary>
    /// The daemons of a kind that have a folder here. Packages keep one in <c>KIND/CLUSTER-ID</c>, and cephadm in <c>FSID/KIND.ID</c>.
    /// </summary>
    public static IEnumerable<(string Id, string Folder)> Of(StorageSystem system, string kind)
    {
        var ofPackages = system.List($"{Folder}/{kind}").Select(name => (name.Split('-', 2)[^1], $"{Folder}/{kind}/{name}"));
        var ofCephadm =
            from cluster in system.List(Folder)
            where Guid.TryParse(cluster, out _)
            from daemon in system.List($"{Folder}/{cluster}")
            where daemon.StartsWith($"{kind}.", StringComparison.Ordinal)
            select (daemon[(kind.Length + 1)..], $"{Folder}/{cluster}/{daemon}");
        return ofPackages.Union(ofCephadm);
    }

    /// <summary>Why this host must not go down now; null = it may. A Ceph that cannot be asked has not agreed.</summary>
    public string? WhyNeeded() => _answer.Get(Folder, () => WhyNeeded("osd") ?? WhyNeeded("mon"));

    private string? WhyNeeded(string kind)
    {
        var daemons = Of(system, kind).ToList();
        if (daemons.Count == 0 || !MayRun(kind)) return null;
        string[] question = ["ceph", kind, "ok-to-stop", .. daemons.Select(daemon => daemon.Id).Distinct()];
        try
        {
            system.Ask(Timeout, question);
            return null;
        }
        catch (IOException e)
        {
            var folders = string.Join(", ", daemons.Select(daemon => daemon.Folder));
            return $"Ceph does not agree to its reboot ({string.Join(' ', question)}, for {folders}): {e.Message}";
        }
    }

    /// <summary>
    /// False if the host's processes are known, and none is a daemon of this kind. A Ceph that was removed leaves its folders behind.
    /// </summary>
    private bool MayRun(string kind)
    {
        var programs = system.List("/proc")
            .Where(name => name.All(char.IsAsciiDigit))
            .Select(pid => system.Read($"/proc/{pid}/comm"))
            .OfType<string>()
            .ToList();
        return programs.Count == 0 || programs.Contains($"ceph-{kind}") || programs.Contains($"crimson-{kind}");
    }
}

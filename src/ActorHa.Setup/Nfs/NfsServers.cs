using ActorHa.Configuration.Proxmox;
using ActorHa.Hooks;

namespace ActorHa.Setup.Nfs;

/// <summary>Finds a host's NFS servers for guests in its configuration, which also names those that are not mounted now.</summary>
public static class NfsServers
{
    /// <summary>Their names or addresses, as they are written there.</summary>
    /// <param name="host">The host's files.</param>
    /// <param name="node">The host's name in Proxmox VE.</param>
    public static IReadOnlyList<string> Of(LocalMachine host, string node)
    {
        var isProxmox = Directory.Exists(host.At("/etc/pve/nodes"));
        var servers = isProxmox ? InStorages(Read(host.At("/etc/pve/storage.cfg")), node) : InFstab(Read(host.At("/etc/fstab")));
        return [.. servers.Select(server => server.Trim('[', ']')).Distinct()];
    }

    private static IEnumerable<string> InStorages(string text, string node) => ProxmoxStorage.Read(text)
        .Where(storage => storage is { Type: "nfs", TakesDisks: true } && storage.IsFor(node))
        .Select(storage => storage.Server)
        .OfType<string>();

    private static IEnumerable<string> InFstab(string text)
    {
        foreach (var line in text.Split('\n'))
        {
            var words = line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries);
            if (words is not [[not '#', ..] source, _, "nfs" or "nfs4", ..]) continue;
            if (source.Split(":/", 2) is [[_, ..] server, _]) yield return server;
        }
    }

    private static string Read(string file) => File.Exists(file) ? File.ReadAllText(file) : "";
}

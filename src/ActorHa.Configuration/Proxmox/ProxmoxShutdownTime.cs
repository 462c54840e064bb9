using System.Globalization;

namespace ActorHa.Configuration.Proxmox;

/// <summary>The time that Proxmox VE gives a guest to shut down with its host.</summary>
public static class ProxmoxShutdownTime
{
    /// <summary>That of <c>stopall</c> in pve-manager.</summary>
    public static readonly TimeSpan Usual = TimeSpan.FromSeconds(180);

    /// <summary>The most that <c>stop-grace</c> takes.</summary>
    private const int MaxSeconds = 3600;

    /// <param name="startup">The guest's setting <c>startup</c>, whose <c>down</c> is its own time; null = it has none.</param>
    public static TimeSpan Of(string? startup) =>
        int.TryParse(new ProxmoxValue(startup ?? "")["down"], CultureInfo.InvariantCulture, out var down) && down > 0
            ? TimeSpan.FromSeconds(Math.Min(down, MaxSeconds))
            : Usual;

    /// <summary>The same from a guest's configuration on any node; null if that cannot be read.</summary>
    /// <param name="cluster">The path of <c>/etc/pve</c>.</param>
    /// <param name="kind">The guest's kind.</param>
    /// <param name="id">Its ID.</param>
    public static TimeSpan? Read(string cluster, ProxmoxGuestKind kind, string id)
    {
        try
        {
            var files = Directory.GetDirectories($"{cluster}/nodes").Select(node => $"{node}/{kind.Folder}/{id}.conf");
            if (files.FirstOrDefault(File.Exists) is not { } file) return null;
            return Of(new ProxmoxVmSettings(ProxmoxVmLine.Read(File.ReadAllText(file))).Value("startup"));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}

using System.Net;
using System.Text.RegularExpressions;

namespace ActorHa.Drivers.Storage.Nfs;

/// <summary>An NFSv4 mount of this host.</summary>
/// <param name="Server">The mount's server.</param>
/// <param name="Version">Such as <c>4.2</c>.</param>
/// <param name="Lease">How long the server keeps the locks of a silent client.</param>
/// <param name="Logins">How often the client has identified itself. It gets a new ID then, as after a reboot of the server.</param>
internal sealed partial record NfsMount(IPEndPoint Server, string Version, TimeSpan Lease, string Logins)
{
    private const int UsualPort = 2049, UsualLease = 90;

    /// <summary>The one that holds a file; null if it is on anything else.</summary>
    public static NfsMount? Of(StorageSystem system, string path)
    {
        if (Mount.Of(system, system.Resolve(path) ?? path) is not { Type: "nfs4" or "nfs" } mount) return null;
        if (mount["vers"] is not ['4', ..] version || !IPAddress.TryParse(mount["addr"], out var address)) return null;
        var port = ushort.TryParse(mount["port"], out var given) && given > 0 ? given : UsualPort;
        var statistics = Array.FindLast(
            $"\n{system.Read("/proc/self/mountstats")}".Split("\ndevice "),
            one => Mount.Unescape(one).Contains($" mounted on {mount.Place} with fstype nfs", StringComparison.Ordinal)) ?? "";
        var lease = int.TryParse(LeaseTime().Match(statistics).Groups[1].Value, out var seconds) && seconds > 0 ? seconds : UsualLease;
        return new(new(address, port), version, TimeSpan.FromSeconds(lease), string.Concat(Login().Matches(statistics)));
    }

    /// <summary>The name by which Linux identifies itself to NFSv4.1 and later (fs/nfs/nfs4proc.c); null for NFSv4.0.</summary>
    public string? OwnerName(StorageSystem system)
    {
        if (Version is "4" or "4.0") return null;
        string?[] unique = [system.Read("/sys/fs/nfs/net/nfs_client/identifier"), system.Read("/sys/module/nfs/parameters/nfs4_unique_id")];
        var prefix = Array.Find(unique, id => id is not (null or "" or "(null)")) is { } set ? $"{set}/" : "";
        return $"Linux NFSv{Version} {prefix}{system.Read("/proc/sys/kernel/hostname")}";
    }

    [GeneratedRegex(@"\blease_time=(\d+)")]
    private static partial Regex LeaseTime();

    [GeneratedRegex(@"\b(CREATE_SESSION|SETCLIENTID): \d+")]
    private static partial Regex Login();
}

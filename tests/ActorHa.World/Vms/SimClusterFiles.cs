namespace ActorHa.World;

/// <summary>
/// Each host's own <c>/etc/pve</c>. The hosts that are up have the same files. One that returns alone has those that it had, and when
/// hosts meet, the files with the most changes win as a whole (pve-cluster, <c>dcdb_select_leader</c>).
/// </summary>
public sealed class SimClusterFiles(WorldModel world)
{
    private readonly Dictionary<SimMember, (long Version, List<Action> PutInForce)> _ofAbsentHosts = [];
    private long _version;

    /// <summary>A host's files have had so many other changes that they win.</summary>
    public void Outweigh(SimMember host)
    {
        const long Many = 1000;
        Merge();
        if (_ofAbsentHosts.TryGetValue(host, out var files)) _ofAbsentHosts[host] = files with { Version = _version + Many };
        else _version += Many;
    }

    /// <summary>Called before each change.</summary>
    internal void Write()
    {
        Merge();
        _version++;
    }

    /// <summary>Follows the hosts that have gone or come since the last call.</summary>
    internal void Merge()
    {
        var isAnyCurrent = false;
        foreach (var host in world.Hosts.Where(host => !_ofAbsentHosts.ContainsKey(host)))
        {
            if (IsUp(host)) isAnyCurrent = true;
            else _ofAbsentHosts[host] = (_version, world.Storage.Zfs.Guests.ConvertAll(guest => guest.SaveFiles()));
        }

        foreach (var host in world.Hosts.Where(IsUp))
        {
            if (!_ofAbsentHosts.Remove(host, out var files)) continue;
            if (!isAnyCurrent || files.Version > _version)
            {
                _version = files.Version;
                files.PutInForce.ForEach(restore => restore());
            }
            isAnyCurrent = true;
        }
    }

    private static bool IsUp(SimMember host) => host.Machine is { Runs: true, Booted: true };
}

using ActorHa.Drivers.Storage;

namespace ActorHa.Drivers.Hypervisors.Proxmox.Containers;

/// <summary>
/// The containers' systemd units. LXC runs the hooks that mount and unmount the volumes outside a container's control groups, so only its
/// unit shows that they are running. All calls block.
/// </summary>
internal sealed class ContainerSystemdUnits(StorageSystem system, ProxmoxOptions options)
{
    /// <summary>The containers of one search, and the starts that run together, share one answer.</summary>
    private readonly ExpiringCache<HashSet<string>> _recent = new(system.Time, TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(1));

    /// <summary>Whether a container's unit was active or had a job a moment ago. If systemd does not answer, it may.</summary>
    internal bool MayBeActive(string id) => Recent().Active?.Contains(id) != false;

    /// <summary>Why systemd has not answered; null = it has.</summary>
    internal string? WhyUnknown() => Recent().Failure;

    /// <summary>The containers whose unit is active or has a job. After a reboot from inside, a unit queues its own restart.</summary>
    /// <exception cref="IOException">systemd does not answer.</exception>
    internal HashSet<string> Active()
    {
        string[] question = ["show", "--property=Id,ActiveState,Job", "pve-container@*.service", "pve-container-debug@*.service"];
        HashSet<string> active = [];
        foreach (var unit in system.Ask(options.CallTimeout, [options.Systemctl, .. question]).Split("\n\n"))
        {
            var lines = unit.Split('\n').ToLookup(line => line.StartsWith("Id=", StringComparison.Ordinal));
            var isAtRest = lines[false].All(line => line is "" or "Job=" or "ActiveState=inactive" or "ActiveState=failed");
            if (!isAtRest) active.UnionWith(lines[true].Select(line => line.Split('@', '.')[1]));
        }
        return active;
    }

    private (HashSet<string>? Active, string? Failure) Recent()
    {
        try
        {
            return (_recent.Get(this, Active), null);
        }
        catch (IOException e)
        {
            return (null, $"systemd does not say whether its unit is active: {e.Message}");
        }
    }
}

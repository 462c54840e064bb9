using ActorHa.Hooks;

namespace ActorHa.Setup.Services;

/// <summary>A member's services as units of systemd.</summary>
public sealed class SystemdServices(LocalMachine host) : IServiceControl
{
    /// <inheritdoc/>
    public void Enable(string service) => Systemctl("enable", "--now", "--no-block", service);

    /// <inheritdoc/>
    public void Disable(string service) => Systemctl("disable", "--now", service);

    /// <inheritdoc/>
    public void TryStart(string service) => host.Run("systemctl", ["start", "--no-block", service]);

    /// <inheritdoc/>
    public void Halt(string service) => Systemctl("stop", service);

    /// <inheritdoc/>
    public void Restart(string service, bool waits) => Systemctl(waits ? ["restart", service] : ["restart", "--no-block", service]);

    /// <inheritdoc/>
    public bool IsActive(string service) => host.Run("systemctl", ["is-active", "--quiet", service]) is null;

    /// <inheritdoc/>
    public void GiveToEtcd(string file)
    {
        if (host.Run("chown", ["etcd", file]) is { } why) throw new IOException($"etcd cannot be given {file}: {why}");
    }

    /// <inheritdoc/>
    public string LogHint(string service) => $"journalctl -u {service}";

    /// <inheritdoc/>
    public string ReadLog()
    {
        string[] units = [$"--unit={MemberServices.Agent}", $"--unit={MemberServices.Etcd}"];
        return host.OutputOf("journalctl", ["--no-pager", "--utc", $"--lines={MemberServices.LogLines}", .. units])
            ?? "journalctl is not installed, or has failed\n";
    }

    /// <inheritdoc/>
    public IEnumerable<string> Obstacles(bool isWitness)
    {
        if (host.Run("systemctl", ["cat", $"{MemberServices.Agent}.service", $"{MemberServices.Etcd}.service"]) is not null)
            yield return "the units actorha-agent and actorha-etcd are not installed under systemd: install the actorha package";
        if (IsActive("etcd.service"))
            yield return "etcd.service is running, and needs the same ports: if nothing uses it, run systemctl mask --now etcd.service";
    }

    /// <summary>Makes systemd use unit files that have changed or moved. The services keep running.</summary>
    public void ReloadUnits()
    {
        Systemctl("daemon-reload");
        Systemctl("reenable", MemberServices.Etcd, MemberServices.Agent);
    }

    /// <summary>systemd limits each job itself, and gives an agent minutes to stop.</summary>
    private void Systemctl(params string[] arguments)
    {
        if (host.RunLong("systemctl", arguments) is { } why)
            throw new IOException($"systemctl {string.Join(' ', arguments)} has failed: {why}");
    }
}

using ActorHa.Hooks;

namespace ActorHa.Setup.Services;

/// <summary>Starts and stops a member's etcd and agent, under systemd or in the witness's container.</summary>
/// <remarks>A service is one of the names in <see cref="MemberServices"/>. A change that fails throws an IOException.</remarks>
public interface IServiceControl
{
    /// <summary>Starts a service now, and at every boot. It does not wait until the service is ready.</summary>
    void Enable(string service);

    /// <summary>Stops a service, also for later boots, and waits until it has ended.</summary>
    void Disable(string service);

    /// <summary>Asks for a start. A failure is ignored, because this ends a step that may itself have failed.</summary>
    void TryStart(string service);

    /// <summary>Stops a service until the next boot, and waits until it has ended.</summary>
    void Halt(string service);

    /// <summary>Restarts a service. The agent cannot wait for its own restart.</summary>
    void Restart(string service, bool waits);

    /// <summary>Whether a service runs, and is not being stopped.</summary>
    bool IsActive(string service);

    /// <summary>Lets etcd read a private file.</summary>
    void GiveToEtcd(string file);

    /// <summary>Tells a person where a service's log is.</summary>
    string LogHint(string service);

    /// <summary>The last lines that both services have logged.</summary>
    string ReadLog();

    /// <summary>The reasons why the services of such a member cannot run here.</summary>
    IEnumerable<string> Obstacles(bool isWitness);
}

/// <summary>The services of a member.</summary>
public static class MemberServices
{
    /// <summary>Their names, which are those of their units.</summary>
    public const string Agent = "actorha-agent", Etcd = "actorha-etcd";

    /// <summary>The most lines of <see cref="IServiceControl.ReadLog"/>.</summary>
    public const int LogLines = 5000;

    /// <summary>Whatever controls them on this machine.</summary>
    public static IServiceControl Of(LocalMachine host) =>
        WitnessContainer.IsThis(host) ? new ContainerServices(host) : new SystemdServices(host);
}

using System.Net.Sockets;
using System.Text;
using ActorHa.Hooks;

namespace ActorHa.Setup.Services;

/// <summary>What the container's first process is asked. A request is one line: this name, a space, and the service.</summary>
public enum ServiceRequest
{
    /// <summary>Changes nothing.</summary>
    Status,

    /// <summary>See <see cref="IServiceControl.Enable"/>.</summary>
    Enable,

    /// <summary>See <see cref="IServiceControl.Disable"/>.</summary>
    Disable,

    /// <summary>See <see cref="IServiceControl.TryStart"/>.</summary>
    Start,

    /// <summary>See <see cref="IServiceControl.Halt"/>.</summary>
    Stop,

    /// <summary>See <see cref="IServiceControl.Restart"/>.</summary>
    Restart,

    /// <summary>Is answered with the log. All others are answered with the service's state afterwards.</summary>
    Log,
}

/// <summary>A member's services as children of <c>actorha witness run</c>.</summary>
public sealed class ContainerServices(LocalMachine host) : IServiceControl
{
    /// <summary>The states of a service. Any other answer is the cause of a failure.</summary>
    public const string Active = "active", Inactive = "inactive";

    private const int TimeoutMs = 30_000;

    /// <inheritdoc/>
    public void Enable(string service) => Change(ServiceRequest.Enable, service);

    /// <inheritdoc/>
    public void Disable(string service) => Change(ServiceRequest.Disable, service);

    /// <inheritdoc/>
    public void TryStart(string service) => Ask(ServiceRequest.Start, service);

    /// <inheritdoc/>
    public void Halt(string service) => Change(ServiceRequest.Stop, service);

    /// <inheritdoc/>
    public void Restart(string service, bool waits) => Change(ServiceRequest.Restart, service, waits);

    /// <inheritdoc/>
    public bool IsActive(string service) => Ask(ServiceRequest.Status, service) == Active;

    /// <inheritdoc/>
    public void GiveToEtcd(string file)
    {
        // Both services run as the container's one user.
    }

    /// <inheritdoc/>
    public string LogHint(string service) => "see the container's log";

    /// <inheritdoc/>
    public string ReadLog() => Ask(ServiceRequest.Log, MemberServices.Agent);

    /// <inheritdoc/>
    public IEnumerable<string> Obstacles(bool isWitness)
    {
        if (!isWitness) yield return "this is the token of a host, and a container can only be the witness: use the witness's token";
        if (WhyFailed(Ask(ServiceRequest.Status, MemberServices.Agent)) is { } why) yield return why;
    }

    private static string? WhyFailed(string answer) => answer is Active or Inactive ? null : answer;

    private void Change(ServiceRequest request, string service, bool waits = true)
    {
        if (WhyFailed(Ask(request, service, waits)) is { } why) throw new IOException($"{service} cannot be started or stopped: {why}");
    }

    private string Ask(ServiceRequest request, string service, bool waits = true)
    {
        try
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified) { ReceiveTimeout = TimeoutMs };
            socket.Connect(new UnixDomainSocketEndPoint(host.At(WitnessContainer.ControlSocket)));
            socket.Send(Encoding.UTF8.GetBytes($"{request} {service}\n"));
            using var answer = new StreamReader(new NetworkStream(socket));
            return waits ? answer.ReadToEnd() : Inactive;
        }
        catch (Exception e) when (e is SocketException or IOException)
        {
            return $"actorha witness run, the container's first process, does not answer ({e.Message})";
        }
    }
}

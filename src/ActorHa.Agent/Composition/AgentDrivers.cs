using ActorHa.Agent.Fencing;
using ActorHa.Agent.Modules;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Agent.Composition;

/// <summary>The drivers that an agent works with. Tests wrap them to inject faults, so the shipped agent needs no such code.</summary>
/// <param name="Journal">The journal.</param>
/// <param name="Register">The register through which members form the management cluster.</param>
/// <param name="Figures">The metrics of etcd.</param>
/// <param name="Probe">Checks whether a peer's etcd answers.</param>
/// <param name="Hypervisor">Null on a witness.</param>
/// <param name="MakeDevice">Makes fence devices.</param>
/// <param name="StoreJobs">Background jobs that maintain the journal's store, by name.</param>
/// <param name="Dispose">Disposes the drivers.</param>
public sealed record AgentDrivers(
    IJournalStore Journal,
    ISiteRegister Register,
    IStoreFigures Figures,
    IPeerProbe Probe,
    IHypervisor? Hypervisor,
    FenceDeviceFactory MakeDevice,
    IReadOnlyList<(string Name, BackgroundJob Job)> StoreJobs,
    Func<ValueTask> Dispose)
{
    /// <summary>The passwords that <see cref="MakeDevice"/> uses; null = those of the member's settings.</summary>
    public SecretStore? Secrets { get; init; }

    /// <summary>Asks a host's fence devices what the drivers would, and keeps the answers; null = these drivers cannot.</summary>
    public Func<ClusterState, MemberName, Task<Ports.Api.FenceProbeDto>>? ProbeFencing { get; init; }

    /// <summary>Asks how many voting members the journal's store has; null = it does not say.</summary>
    public Func<CancellationToken, Task<int?>> CountVoters { get; init; } = _ => Task.FromResult<int?>(null);

    /// <summary>Why this machine is no longer a member of the journal's store; null = it is one, or that is not known yet.</summary>
    public Func<string?> WhyExcluded { get; init; } = () => null;

    /// <summary>False until <see cref="WhyExcluded"/> is known.</summary>
    public Func<bool> IsMembershipKnown { get; init; } = () => true;

    /// <summary>The folder of libvirt's persistent definitions.</summary>
    public string LibvirtDefinitions { get; init; } = "";

    /// <summary>The network's round trip to each member of the journal's store, which is kept current.</summary>
    public IReadOnlyDictionary<MemberName, TimeSpan> RoundTrips { get; init; } = new Dictionary<MemberName, TimeSpan>();

    /// <summary>Wraps each background job, by its name.</summary>
    public Func<string, BackgroundJob, BackgroundJob>? DecorateJob { get; init; }

    /// <summary>Keeps the journal's checkpoints; null = its store has none.</summary>
    public ICheckpointStore? Checkpoints { get; init; }
}

using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Agent.Health;

/// <summary>Runs probes of every kind.</summary>
/// <param name="hypervisor">Null on a witness.</param>
public sealed class HealthProbeRunner(IChecksGuests? hypervisor) : IDisposable
{
    private static readonly ProbeAnswer NoHypervisor = new(ProbeOutcome.Unknown, "this member has no hypervisor");

    // Created at its first use: most agents never need it.
    private readonly Lazy<HttpProbe> _http = new(() => new HttpProbe());

    /// <summary>Runs one probe. It always answers: whatever goes wrong here is the prober's fault.</summary>
    public async Task<ProbeAnswer> RunAsync(RunProbe run, ClusterState s, CancellationToken cancel)
    {
        try
        {
            return await (run.Probe switch
            {
                { Kind: ProbeKind.Tcp } probe => TcpProbe.RunAsync(probe, cancel),
                { Kind: ProbeKind.Http } probe => _http.Value.RunAsync(probe, cancel),
                { Kind: ProbeKind.Command } probe => CommandProbe.RunAsync(probe, run.Vm, s.Vm(run.Vm).Owner?.Host, cancel),
                _ when hypervisor is null => Task.FromResult(NoHypervisor),
                { Kind: ProbeKind.Exec } probe => hypervisor.RunInGuestAsync(run.Vm, probe, cancel),
                { } probe => hypervisor.PingGuestAgentAsync(run.Vm, probe.Timeout, cancel),
                null => hypervisor.ReadDisksAsync(run.Vm, s.Config.Vms[run.Vm], HealthMonitor.DiskTimeout, cancel),
            });
        }
        catch (Exception e)
        {
            return new(ProbeOutcome.Unknown, e.Message);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_http.IsValueCreated) _http.Value.Dispose();
    }
}

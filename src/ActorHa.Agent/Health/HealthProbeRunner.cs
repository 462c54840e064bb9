using System.Text.Json;
using ActorHa.Agent.Os;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Agent.Health;

/// <summary>Runs probes of every kind.</summary>
/// <param name="hypervisor">Null on a witness.</param>
/// <param name="secrets">This member's secrets.</param>
public sealed class HealthProbeRunner(IChecksGuests? hypervisor, IReadOnlyDictionary<string, Secret> secrets) : IDisposable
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
                { Kind: ProbeKind.Http } probe => _http.Value.RunAsync(probe, SecretsOf(run), cancel),
                { Kind: ProbeKind.Command } probe => CommandProbe.RunAsync(probe, SecretsOf(run), run.Vm, s.Vm(run.Vm).Owner?.Host, cancel),
                _ when hypervisor is null => Task.FromResult(NoHypervisor),
                { Kind: ProbeKind.Exec } probe => RunInGuestAsync(hypervisor, run.Vm, probe, cancel),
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

    private static async Task<ProbeAnswer> RunInGuestAsync(IChecksGuests host, VmName vm, ProbeConfig probe, CancellationToken cancel)
    {
        var filter = new SecretFilter();
        filter.HideArguments(JsonSerializer.Deserialize<string[]>(probe.Target)!);
        var answer = await host.RunInGuestAsync(vm, probe, cancel);
        return answer with { Detail = filter.Clean(answer.Detail) };
    }

    /// <exception cref="KeyNotFoundException">This member lacks one.</exception>
    private List<(string Name, string Value)> SecretsOf(RunProbe run) =>
        [.. ProbeSecrets.Of(run.Probe!).Select(option => (option, Reveal(ProbeSecrets.NameOf(run.Vm, run.Name, option))))];

    private string Reveal(string name) => secrets.GetValueOrDefault(name)?.RevealText()
        ?? throw new KeyNotFoundException($"this member has no {name}-file in member.secrets: add it, and restart the agent");
}

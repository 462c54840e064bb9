using System.Collections.Immutable;
using System.Threading.Channels;
using ActorHa.Agent.Modules;
using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Agent.Observing;

/// <summary>After <c>actorha unprotect</c>, gives this host's VMs back, and tells the decision loop how far it is.</summary>
internal sealed class UnprotectJob
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly AgentContext _agent;
    private readonly IObservesVms _hypervisor;
    private readonly Func<IReadOnlyList<string>> _unhook;
    private readonly Channel<bool> _changes =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    /// <param name="agent">This agent.</param>
    /// <param name="hypervisor">Gives back definitions, onboot and autostart.</param>
    /// <param name="unhook">Gives back the VMs' hook settings, and returns what is left of that.</param>
    public UnprotectJob(AgentContext agent, IObservesVms hypervisor, Func<IReadOnlyList<string>> unhook)
    {
        (_agent, _hypervisor, _unhook) = (agent, hypervisor, unhook);
        agent.Gate.Changed += () => _changes.Writer.TryWrite(true);
    }

    public async Task RunAsync(CancellationToken stop)
    {
        try
        {
            while (true)
            {
                if (_agent.Gate.State != ActionGateState.GivingBack) await _changes.Reader.ReadAsync(stop);
                await Task.Delay(Pause, stop);
                if (_agent.Gate.State == ActionGateState.GivingBack) await TryAsync(stop);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The next agent goes on with it.
        }
    }

    private async Task TryAsync(CancellationToken stop)
    {
        if (_agent.ReadModel.Now is not { View.Quorate: true, State: { Observation: { } observation } s }) return;
        ImmutableArray<VmName> autostart = [.. observation.Autostart.Where(vm => vm.Value == _agent.Who.Name).Select(vm => vm.Key)];
        // The hook first: it must not refuse a start that the hypervisor makes by itself again.
        var left = await Task.Run(_unhook, stop).WaitAsync(stop);
        if (left.Count == 0) left = await _hypervisor.GiveBackAsync(autostart, stop);
        ImmutableArray<VmName> had = [.. s.Config.Vms.Keys.Where(_hypervisor.HadAutostart)];
        var said = new GiveBackReported(observation.Index, string.Join("; ", left), had, autostart) { ConfigNumber = s.ConfigNumber };
        _agent.Commands.Tell(said);
    }
}

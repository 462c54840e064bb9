using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Commands;

/// <summary>The effect of a new configuration on the running VMs.</summary>
/// <param name="Stopped">The VMs that the new configuration lacks, and that will be stopped.</param>
/// <param name="Lines">The explanation for the operator.</param>
internal sealed record RunningVmImpact(IReadOnlyList<VmName> Stopped, IReadOnlyList<string> Lines)
{
    private static readonly RunningVmImpact None = new([], []);

    /// <summary>Finds the effects. The agent is asked only if a VM is removed or its definition changes.</summary>
    public static async Task<RunningVmImpact> OfAsync(CommandContext call, ClusterConfig before, ClusterConfig after)
    {
        var missing = before.Vms.Keys.Where(vm => !after.Vms.ContainsKey(vm)).ToList();
        bool IsChanged(VmName vm) => after.Vms.TryGetValue(vm, out var now) && now.Definition != before.Vms[vm].Definition;
        var changed = before.Vms.Keys.Where(IsChanged).ToList();
        if (missing.Count + changed.Count == 0) return None;
        if (await WhereAsync(call) is not { } where)
            return new(missing, [.. missing.Select(vm => $"{vm} will be stopped, if it is running (the agent did not report its state)")]);
        var stopped = missing.Where(where.ContainsKey).ToList();
        var stops = stopped.Select(vm => $"{vm} runs on {where[vm]} and will be stopped");
        var goOn = changed.Where(where.ContainsKey);
        return new(stopped,
            [.. stops, .. goOn.Select(vm => $"{vm} runs on {where[vm]}: the new definition takes effect at its next start")]);
    }

    /// <summary>Where each VM runs, or may run; null where nobody can say.</summary>
    private static async Task<Dictionary<VmName, string>?> WhereAsync(CommandContext call)
    {
        try
        {
            var status = await call.Agent.GetAsync<StatusDto>(ApiContract.Status, call.Cancel);
            return status.Vms.Where(vm => vm.Host is not null).ToDictionary(vm => new VmName(vm.Name), vm => vm.Host!);
        }
        catch (Exception e) when (e is BadRequestException or NoAnswerException)
        {
            return null;
        }
    }
}

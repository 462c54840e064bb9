using ActorHa.Core;

namespace ActorHa.Agent.Quorum;

/// <summary>
/// Applies, encodes and decodes a failover's events on a made-up state, so that the runtime has compiled the journal's JSON code before
/// the first real failover. It is a pure computation: it has no access to the journal, a fence device or a hypervisor.
/// </summary>
public static class FailoverRehearsal
{
    /// <summary>The agent's start comes first.</summary>
    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(5);

    /// <summary>The background job; it ends after one rehearsal.</summary>
    public static async Task RunAsync(CancellationToken stop)
    {
        await Task.Delay(Delay, stop);
        _ = Rehearse();
    }

    /// <summary>Returns the made-up state after the failover.</summary>
    public static ClusterState Rehearse()
    {
        var state = ClusterState.Empty;
        foreach (var happened in Events())
        {
            var index = state.Index + 1;
            _ = SchemaAdditions.In(happened);
            var hash = JournalCodec.Hash(state.Evolve([happened], index));
            var entry = new JournalEntry(1, index, "", new("survivor"), DateTimeOffset.UtcNow, "", "", [""], "", hash, [happened]);
            state = state.Evolve(JournalCodec.Decode(JournalCodec.Encode(entry)));
        }
        return state;
    }

    private static Event[] Events()
    {
        MemberName failed = new("failed"), survivor = new("survivor");
        Epoch request = new(1), start = new(2);
        var (vm, boot, run) = (new VmName("vm"), new Incarnation(1), new AgentRun("run"));
        return
        [
            new HostJoined(failed, boot, new("boot"), [], ""),
            new FenceRequested(request, failed, boot, survivor, null) { Silence = TimeSpan.FromSeconds(1) },
            new FenceChallenged(request, failed),
            new FenceSwitching(request, failed, survivor, run),
            new FenceEnded(request, failed, 4, AllAnswered: true, ""),
            new HostFenced(request, failed, boot, new Proof(Proof.Device, [""], TimeSpan.FromSeconds(1))),
            new VmAssigned(vm, survivor, boot, start),
            new VmStarting(vm, start, boot, run),
            new VmActive(vm, start, 1),
        ];
    }
}

using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Storage;

/// <summary>Answers the storage drivers, and DRBD's <c>fence-peer</c> handler, from the journal.</summary>
/// <param name="readModel">The cluster's state.</param>
/// <param name="decide">Has the decision loop decide a command.</param>
/// <param name="now">This member's clock.</param>
public sealed class StorageAuthority(ClusterReadModel readModel, Func<Command, Task<AnswerCommand>> decide, Func<Instant> now)
    : IStorageAuthority
{
    /// <summary>Outlasts a stall and the <c>suspect-after</c> of a new site, for which the view then stays late.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(20);

    /// <inheritdoc/>
    public long Index => readModel.Now?.State.Index ?? 0;

    /// <inheritdoc/>
    public Policies Policies => readModel.Now?.State.Config.Policies ?? new();

    /// <summary>
    /// The storage clients that may be evicted for a VM. A stale view allows none. The call then blocks for a newer view, because a start
    /// without the eviction would wait far longer.
    /// </summary>
    public IReadOnlyList<StorageClient> Evictable(VmName vm)
    {
        var began = now();
        while (readModel.Now is { ReadOnly: null, State: var s, View: var v })
        {
            var allowed = now() - v.Now < View.TooLate ? Evictions.Allowed(s, v, vm) : [];
            if (allowed.Count == Evictions.CountAfterStall(s, v, vm) || now() - began > MaxWait) return allowed;
            Thread.Sleep(50);
        }
        return [];
    }

    /// <inheritdoc/>
    public bool WasLeft(string disk) => readModel.Now?.State.ReplacedDisks.Any(left => left.Name == disk) == true;

    /// <inheritdoc/>
    public Task<AnswerCommand> ClaimAsync(VmName vm, DiskFacts facts) => decide(new ClaimDisks(vm, facts, "actorha"));

    /// <summary>Accepted when this host may write to a DRBD resource without the other copy. It is never forwarded.</summary>
    public async Task<CommandResult> AnswerAsync(IUsesStorage? storage, FencePeerCommand request)
    {
        try
        {
            if (storage is null || await storage.LookAtReplicaAsync(request.Resource, CancellationToken.None) is not { } copy)
                return new(false, $"this member has no DRBD resource {PlainText.Short(request.Resource)}");
            return CommandGateway.ResultOf(await decide(new ClaimReplica(copy, "drbd")));
        }
        catch (IOException e)
        {
            return new(false, e.Message);
        }
    }
}

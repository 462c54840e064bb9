using System.Security.Cryptography;
using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Drivers.Journal.Etcd;

/// <summary>
/// Checks whether a peer is alive by asking its etcd for the member list, which needs neither the other members nor a disk.
/// </summary>
/// <remarks>
/// The request goes over the open connection and, if that is slow, over a new one too. After a network outage, the open connection may wait
/// for TCP's next retransmission long after the peer is back, which could get a healthy host fenced. A peer without an etcd member never
/// answers.
/// </remarks>
public sealed class EtcdPeerProbe(EtcdConnections members) : IPeerProbe
{
    /// <summary>How long the warm connection is waited for before a new one is made.</summary>
    private static readonly TimeSpan WarmAlone = TimeSpan.FromMilliseconds(40);

    /// <inheritdoc/>
    public async Task<bool> AnswersAsync(MemberName peer, TimeSpan patience, CancellationToken cancel)
    {
        if (members.Find(peer) is not { } warm) return false;
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        over.CancelAfter(patience);
        var overWarm = AnswersOnAsync(warm, patience, over.Token);
        var alone = Task.Delay(WarmAlone < patience ? WarmAlone : patience, CancellationToken.None);
        if (await Task.WhenAny(overWarm, alone) == overWarm && await overWarm) return true;
        var overNew = AnswersOnNewChannelAsync(peer, patience, over.Token);
        var answers = await await Task.WhenAny(overWarm, overNew) || (await Task.WhenAll(overWarm, overNew)).Any(yes => yes);
        await over.CancelAsync();
        await Task.WhenAll(overWarm, overNew);
        cancel.ThrowIfCancellationRequested();
        return answers;
    }

    /// <inheritdoc/>
    public async Task<bool> KeepsUpAsync(MemberName peer, TimeSpan timeout, CancellationToken cancel) =>
        members.Find(peer) is { } channel && await SucceedsAsync(channel, EtcdMethods.LinearizableRead, timeout, cancel);

    private async Task<bool> AnswersOnNewChannelAsync(MemberName peer, TimeSpan timeout, CancellationToken over)
    {
        EtcdChannel channel;
        try
        {
            channel = new EtcdChannel(members.Options.Members.First(m => m.Name == peer), members.Options.Tls, timeout);
        }
        catch (Exception ours) when (ours is CryptographicException or IOException or UnauthorizedAccessException)
        {
            // A new channel rereads the local certificates. If they are unusable, the open connection may still get an answer.
            return false;
        }
        using (channel) return await AnswersOnAsync(channel, timeout, over);
    }

    private static Task<bool> AnswersOnAsync(EtcdChannel channel, TimeSpan timeout, CancellationToken over) =>
        SucceedsAsync(channel, EtcdMethods.MemberList, timeout, over);

    private static async Task<bool> SucceedsAsync<T>(EtcdChannel channel, EtcdRequest<T> request, TimeSpan timeout, CancellationToken over)
        where T : class
    {
        try
        {
            await channel.CallAsync(request, timeout, over);
            return true;
        }
        catch (Exception no) when (no is EtcdCallException or OperationCanceledException)
        {
            return false;
        }
    }
}

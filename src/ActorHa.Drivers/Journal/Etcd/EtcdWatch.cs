using ActorHa.Drivers.Journal.Etcd.Wire;
using Google.Protobuf;

namespace ActorHa.Drivers.Journal.Etcd;

/// <summary>
/// Watches one key, and moves to the next etcd member whenever the watch ends. That happens when the member loses its leader
/// (<c>hasleader</c>), when the connection breaks, and when two progress requests get no answer.
/// </summary>
internal sealed class EtcdWatch(EtcdConnections members, ByteString key, Action wake)
{
    private static readonly TimeSpan AskProgress = TimeSpan.FromSeconds(1.5);
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(3.2);
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(1);

    private static readonly WatchRequest Progress = new() { ProgressRequest = new WatchProgressRequest() };

    private readonly WatchRequest _create = new() { CreateRequest = new WatchCreateRequest { Key = key, ProgressNotify = true } };

    /// <summary>Watches until cancelled, and then returns normally.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        var member = members.First;
        var pause = FirstPause;
        while (!cancel.IsCancellationRequested)
        {
            try
            {
                var created = false;
                try
                {
                    await members.Channels[member].WatchAsync(
                        _create, Progress, AskProgress, answer => Heard(answer, ref created), Quiet, cancel);
                }
                catch (EtcdCallException)
                {
                    // Whatever has ended the watch, the next member is tried after a pause.
                }

                if (created) pause = FirstPause;
                member = (member + 1) % members.Channels.Length;
                await Task.Delay(pause, cancel);
                pause = pause * 2 < MaxPause ? pause * 2 : MaxPause;
            }
            catch (OperationCanceledException) when (cancel.IsCancellationRequested)
            {
                return;
            }
        }
    }

    private bool Heard(WatchResponse answer, ref bool created)
    {
        if (answer.Canceled) return false;
        if (answer.Created || answer.Events.Count > 0) wake();
        created |= answer.Created;
        return true;
    }
}

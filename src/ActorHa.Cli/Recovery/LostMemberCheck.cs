using System.Net;
using System.Net.Sockets;
using ActorHa.Cli.Commands;
using ActorHa.Cli.Setup;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Core.Wire;
using ActorHa.Setup;

namespace ActorHa.Cli.Recovery;

/// <summary>
/// Looks for signs of life of the other members. It does not rely on this member's agent, which knows no configuration if it has started
/// without a majority, and may not run at all.
/// </summary>
internal sealed class LostMemberCheck(CommandContext call, MemberSettings settings)
{
    private static readonly TimeSpan MinListening = TimeSpan.FromSeconds(3);

    /// <summary>The check that disturbs nothing, and comes before any question.</summary>
    /// <param name="ifQuorate">Advice on what to do instead if the cluster has a majority.</param>
    /// <exception cref="SetupException">This member is not alone.</exception>
    public async Task RequireNoAnswerAsync(string ifQuorate)
    {
        var status = await new SetupMachine(call).StatusAsync();
        if (status is { Quorate: true }) throw new SetupException($"the cluster has a majority: {ifQuorate}");
        var heard = (status?.Members ?? [])
            .Where(member => member.Name != status!.Member && member.Verdict is "alive" or "degraded")
            .Select(member => new MemberName(member.Name));
        Require([.. heard.Union(await AskEtcdAsync())], []);
    }

    /// <summary>Reads the other hosts' fence devices.</summary>
    /// <exception cref="SetupException">One of those hosts is on.</exception>
    public async Task<IReadOnlyDictionary<MemberName, Power>> RequireNoneOnAsync(ClusterConfig config)
    {
        var power = await FenceDeviceTrial.ReadPowerAsync(call.Terminal.Host, config, settings.Name, settings.Secrets, call.Cancel);
        Require([], [.. power.Where(host => host.Value == Power.On).Select(host => host.Key)]);
        return power;
    }

    /// <summary>The last check, for which this member's agent must be stopped: it listens in the agent's place, on all links.</summary>
    /// <exception cref="SetupException">Another member is heard.</exception>
    public async Task RequireSilenceAsync(Timers timers)
    {
        var listening = timers.SuspectAfter > MinListening ? timers.SuspectAfter : MinListening;
        var heard = await Task.WhenAll(ListenAsync(listening), AskEtcdAsync());
        Require([.. heard[0].Union(heard[1])], []);
    }

    /// <summary>Has the operator type the name of each host; false if one was not confirmed.</summary>
    public async Task<bool> ConfirmAsync(IEnumerable<MemberName> hosts)
    {
        foreach (var host in hosts)
            if (await TypedNameConfirmation.AskAsync(call, $"If {host} is disconnected from power", host.Value) is null) return false;
        return true;
    }

    private static void Require(IReadOnlyCollection<MemberName> heard, IReadOnlyCollection<MemberName> poweredOn)
    {
        if (LastHost.WhyNotAlone(heard, poweredOn) is { } why) throw new SetupException(why);
    }

    private async Task<MemberName[]> AskEtcdAsync()
    {
        using var etcd = EtcdAdmin.Of(settings);
        var peers = MemberAddress.AllOf(settings).Skip(1).ToList();
        var answers = await Task.WhenAll(peers.Select(peer => etcd.AnswersAsync(peer, call.Cancel)));
        return [.. peers.Where((_, index) => answers[index]).Select(peer => new MemberName(peer.Name))];
    }

    /// <summary>The sender of the first authentic heartbeat, if one arrives in this time.</summary>
    private async Task<MemberName[]> ListenAsync(TimeSpan time)
    {
        var codec = new BeatCodec(settings.Cluster, settings.Heartbeat.Key.Reveal());
        var buffer = new byte[BeatCodec.MaxLength + 1];
        using var over = CancellationTokenSource.CreateLinkedTokenSource(call.Cancel);
        using var socket = new Socket(SocketType.Dgram, ProtocolType.Udp);
        try
        {
            var everywhere = socket.AddressFamily == AddressFamily.InterNetworkV6 ? IPAddress.IPv6Any : IPAddress.Any;
            socket.Bind(new IPEndPoint(everywhere, settings.Heartbeat.Listen.Port));
            over.CancelAfter(time);
            while (true)
            {
                var length = await socket.ReceiveAsync(buffer, over.Token);
                if (codec.TryDecode(buffer.AsSpan(0, length), out var beat, out _)) return [new MemberName($"{beat.Sender}")];
            }
        }
        catch (OperationCanceledException) when (!call.Cancel.IsCancellationRequested)
        {
            return [];
        }
        catch (SocketException e)
        {
            throw new SetupException($"the other members' heartbeats cannot be listened for: {e.Message}", e);
        }
    }
}

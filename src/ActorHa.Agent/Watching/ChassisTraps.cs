using System.Collections.Frozen;
using System.Net;
using System.Net.Sockets;
using ActorHa.Core;
using ActorHa.Snmp.Traps;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Watching;

/// <summary>
/// Makes the node watchers of a chassis's hosts check them at once when a trap comes from its address. A trap's content and signature are
/// ignored. A forged trap can only cause checks, whose rate the watchers limit.
/// </summary>
public sealed class ChassisTraps(TimeProvider time, ILogger log)
{
    /// <summary>The minimum time between two hints for one chassis, which keeps a flood of traps out of the mailboxes.</summary>
    private static readonly TimeSpan HintAgain = TimeSpan.FromMilliseconds(100);

    private readonly PowerChangeHinted _look = new();
    private readonly Dictionary<IPAddress, long> _last = [];
    private volatile FrozenDictionary<IPAddress, IActorRef[]> _watchers = FrozenDictionary<IPAddress, IActorRef[]>.Empty;
    private (ClusterConfig? Config, int Watchers) _known;

    /// <summary>Which hosts are in which chassis, by the newest configuration. One caller at a time.</summary>
    public void Know(ClusterConfig config, IReadOnlyDictionary<MemberName, IActorRef> watchers)
    {
        if (ReferenceEquals(_known.Config, config) && _known.Watchers == watchers.Count) return;
        _known = (config, watchers.Count);
        var hosts = from host in config.Hosts
                    where watchers.ContainsKey(host.Key)
                    from device in host.Value.Fencing.SelectMany(level => level.Plugs).Select(plug => plug.Device).Distinct()
                    let address = AddressOf(config, device)
                    where address is not null
                    group watchers[host.Key] by address;
        _watchers = hosts.ToFrozenDictionary(at => at.Key, at => at.Distinct().ToArray());
        // Forget the addresses of the previous configuration.
        lock (_last) _last.Clear();
    }

    /// <summary>A datagram came to the trap port. Returns how many watchers were told.</summary>
    public int Heard(IPAddress from)
    {
        if (from.IsIPv4MappedToIPv6) from = from.MapToIPv4();
        if (!_watchers.TryGetValue(from, out var watchers)) return 0;
        lock (_last)
        {
            if (_last.TryGetValue(from, out var last) && time.GetElapsedTime(last) < HintAgain) return 0;
            _last[from] = time.GetTimestamp();
        }
        TrapLog.Look(log, from);
        foreach (var watcher in watchers) watcher.Tell(_look);
        return watchers.Length;
    }

    /// <summary>
    /// Receives traps until cancelled. If the port cannot be bound, it logs that and returns, because traps are optional.
    /// </summary>
    public async Task RunAsync(IPEndPoint listen, CancellationToken cancel)
    {
        TrapReceiver receiver;
        try
        {
            // No credentials are needed: any well-formed SNMP datagram from the right address counts.
            receiver = new TrapReceiver(
                listen, TrapUsers.Nobody, (from, _) => Heard(from.Address),
                (from, why) =>
                {
                    if (why != Snmp.DropReason.Malformed) Heard(from.Address);
                },
                time);
        }
        catch (SocketException e)
        {
            TrapLog.NotHeard(log, listen, e.Message);
            return;
        }
        await using (receiver) await receiver.RunAsync(cancel);
    }

    private static IPAddress? AddressOf(ClusterConfig config, string device) =>
        config.Devices.TryGetValue(device, out var d) && d.Options.TryGetValue("address", out var text)
            && IPAddress.TryParse(text, out var address)
            ? address
            : null;
}

internal static partial class TrapLog
{
    [LoggerMessage(210, LogLevel.Debug, "a trap from {Chassis}: checking its hosts")]
    public static partial void Look(ILogger log, IPAddress chassis);

    [LoggerMessage(211, LogLevel.Warning, "cannot receive traps at {Listen}: {Reason}")]
    public static partial void NotHeard(ILogger log, IPEndPoint listen, string reason);
}

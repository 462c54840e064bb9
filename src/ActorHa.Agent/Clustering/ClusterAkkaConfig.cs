using System.Net;
using System.Net.Sockets;
using ActorHa.Agent.Actors;
using ActorHa.Core;
using Akka.Cluster.Tools.Singleton;
using Akka.Configuration;

namespace ActorHa.Agent.Clustering;

/// <summary>
/// Builds the Akka configuration of a <see cref="ClusterSession"/>. In order of precedence: required settings, the user's tuning, our
/// tuning, and Akka's defaults.
/// </summary>
internal static class ClusterAkkaConfig
{
    /// <summary>Prefix of the role that says which boot of a host this is, by the journal.</summary>
    public const string IncarnationRole = "life-";

    /// <summary>Prefix of the role that says which agent process this is.</summary>
    public const string RunRole = "run-";

    /// <summary>Prefix of the role with the member's name.</summary>
    public const string NameRole = "member-";

    // Our tuning of Akka:
    // <list type="bullet">
    // <item>The scheduler ticks slowly, because each tick wakes a thread. Inbound and outbound sockets get one thread each.</item>
    // <item>Gossip and Akka's heartbeats run at half their default rate, because no failover waits for them.</item>
    // <item>A silent connection is dropped early. After a minute's outage, the kernel would retransmit only a minute later.</item>
    // <item>Passive connections are off. Once a peer has connected, Akka stops reading its own connection to that peer. If the peer's
    // attempt timed out and it kept writing to the old connection, it would never be heard again.</item>
    // <item>Batching is off. It holds answers until a read completes, which TLS never signals for data that came during its
    // handshake.</item>
    // <item>Pooling is off, because the pool's first block takes 16 MiB for a few small messages a second.</item>
    // </list>
    private static readonly Config Tuning = ConfigurationFactory.ParseString("""
        akka {
          loglevel = ERROR
          log-dead-letters = off
          scheduler.tick-duration = 250ms
          cluster {
            scheduler.tick-duration = 250ms
            gossip-interval = 2s
            leader-actions-interval = 2s
            unreachable-nodes-reaper-interval = 2s
            failure-detector.heartbeat-interval = 2s
            log-info = off
            seed-node-timeout = 1s
            retry-unsuccessful-join-after = 2s
            allow-weakly-up-members = 3s
          }
          remote {
            use-passive-connections = off
            retry-gate-closed-for = 1s
            transport-failure-detector.acceptable-heartbeat-pause = 10s
            log-remote-lifecycle-events = off
            dot-netty.tcp {
              connection-timeout = 3s
              batching.enabled = off
              enable-pooling = off
              server-socket-worker-pool { pool-size-min = 1, pool-size-max = 1 }
              client-socket-worker-pool { pool-size-min = 1, pool-size-max = 1 }
            }
          }
        }
        """);

    /// <summary>The configuration for one session.</summary>
    public static Config Of(ClusterSystemSettings settings, Incarnation incarnation)
    {
        // enable-pooling does not reach accepted connections. They use DotNetty's default, which only this variable changes.
        Environment.SetEnvironmentVariable("io.netty.allocator.type", "unpooled");
        var listen = settings.Listen;
        var role = settings.IsHost ? "host" : "witness";
        string[] roles = [role, $"{NameRole}{settings.Self}", $"{RunRole}{settings.Run}", $"{IncarnationRole}{incarnation.Number}"];
        var ours = ConfigurationFactory.ParseString($$"""
            akka {
              loggers = ["{{typeof(AkkaLog).AssemblyQualifiedName}}"]
              stdout-loglevel = OFF
              log-serializer-override-on-start = off
              actor {
                provider = cluster
                serialization-settings.allow-unregistered-types = false
              }
              remote.dot-netty.tcp {
                hostname = "{{listen.Address}}"
                port = {{listen.Port}}
                dns-use-ipv6 = {{(IsV6(listen) ? "true" : "false")}}
                enable-ssl = true
                tcp-reuse-addr = off
              }
              cluster {
                roles = [{{string.Join(", ", roles.Select(r => $"\"{r}\""))}}]
                downing-provider-class = "{{typeof(NoSilentDowning).AssemblyQualifiedName}}"
              }
              coordinated-shutdown {
                run-by-clr-shutdown-hook = off
                run-by-actor-system-terminate = off
                phases.before-service-unbind.timeout = 20d
              }
            }
            """);
        return ours
            .WithFallback(settings.Akka.Length > 0 ? ConfigurationFactory.ParseString(settings.Akka) : Config.Empty)
            .WithFallback(Tuning)
            // The singleton managers' serializers must be configured when the system is created.
            .WithFallback(ClusterSingleton.DefaultConfig());
    }

    /// <summary>The Akka address of a member in a generation of the management cluster.</summary>
    public static Akka.Actor.Address AddressOf(long generation, IPEndPoint listen) =>
        new("akka.ssl.tcp", NameOf(generation), IsV6(listen) ? $"[{listen.Address}]" : $"{listen.Address}", listen.Port);

    /// <summary>The system's name contains the generation, so members of different generations cannot communicate.</summary>
    public static string NameOf(long generation) => $"site-{generation}";

    private static bool IsV6(IPEndPoint at) => at.AddressFamily == AddressFamily.InterNetworkV6;
}

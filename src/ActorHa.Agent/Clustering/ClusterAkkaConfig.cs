using System.Net;
using System.Net.Sockets;
using ActorHa.Agent.Actors;
using ActorHa.Core;
using Akka.Cluster.Tools.Singleton;
using Akka.Configuration;

namespace ActorHa.Agent.Clustering;

/// <summary>What Akka is told for one life: what must be so, then what the user tunes, then our tuning, then Akka's defaults.</summary>
internal static class ClusterAkkaConfig
{
    /// <summary>Prefix of the role that says which boot of a host this is, by the journal.</summary>
    public const string LifeRole = "life-";

    /// <summary>Prefix of the role that says which agent process this is.</summary>
    public const string RunRole = "run-";

    /// <summary>Prefix of the role with the member's name.</summary>
    public const string NameRole = "member-";

    // Akka's wheel wakes a thread at each tick, also at rest: nothing here needs it more often. One thread for each way of the sockets.
    // Gossip and Akka's own heartbeats run at half their default rate: no failover waits for them.
    // A connection on which nothing comes is given up soon: after a cut of a minute the kernel tries an old one again only a minute later.
    // Each speaks on a connection of its own. Once a peer has called, Akka never reads its own connection to that peer again: a peer that
    // went on speaking there, its call having timed out, would not be heard for as long as both live.
    // No batching: it keeps answers back until a read is complete, and TLS never says so of a greeting that came amid its handshake.
    // No pooling: the pool's first block has 16 MiB, for a few small messages a second.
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

    /// <summary>The configuration of a life.</summary>
    public static Config Of(ClusterSystemSettings site, Incarnation life)
    {
        // enable-pooling does not reach accepted connections. They use DotNetty's default, which only this variable changes.
        Environment.SetEnvironmentVariable("io.netty.allocator.type", "unpooled");
        var listen = site.Listen;
        string[] roles = [site.IsHost ? "host" : "witness", $"{NameRole}{site.Self}", $"{RunRole}{site.Run}", $"{LifeRole}{life.Number}"];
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
            .WithFallback(site.Akka.Length > 0 ? ConfigurationFactory.ParseString(site.Akka) : Config.Empty)
            .WithFallback(Tuning)
            // With what a singleton's managers say to each other: serializers are bound when the system is made.
            .WithFallback(ClusterSingleton.DefaultConfig());
    }

    /// <summary>Where a member's system of a line is found.</summary>
    public static Akka.Actor.Address AddressOf(long line, IPEndPoint listen) =>
        new("akka.ssl.tcp", NameOf(line), IsV6(listen) ? $"[{listen.Address}]" : $"{listen.Address}", listen.Port);

    /// <summary>The line is part of the system's name: members of two lines cannot exchange a word.</summary>
    public static string NameOf(long line) => $"site-{line}";

    private static bool IsV6(IPEndPoint at) => at.AddressFamily == AddressFamily.InterNetworkV6;
}

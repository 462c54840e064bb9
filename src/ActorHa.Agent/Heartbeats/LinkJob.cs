using System.Collections.Immutable;
using System.Net;
using System.Text.Json;
using ActorHa.Agent.Modules;
using ActorHa.Agent.Os;
using ActorHa.Core;
using ActorHa.Hooks;
using ActorHa.Ports.Api;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Heartbeats;

/// <summary>Follows the configured links, reports what is heard on them, and routes connections around a dead one.</summary>
internal sealed class LinkJob(AgentContext agent, HeartbeatThread thread, IReadOnlyList<HeartbeatPeer> peers)
{
    private static readonly TimeSpan WithLinks = TimeSpan.FromMilliseconds(100), Without = TimeSpan.FromSeconds(2);

    private readonly string _file = Path.Combine(agent.Settings.StateDir, "links.json");
    private readonly LinkRoutes _routes = new(Host.This, thread.Local.Address, $"{agent.Settings.ApiSocket}.routes");
    private readonly ILogger _log = agent.Logs.CreateLogger("links");
    private readonly Dictionary<MemberName, string?> _applied = [];
    private Instant _retryAt;

    /// <summary>Sockets that cannot be opened, and routes that cannot be set.</summary>
    public IReadOnlyList<AlarmDto> Alarms { get; private set; } = [];

    public async Task RunAsync(CancellationToken stop)
    {
        var plan = Stored();
        try
        {
            while (true)
            {
                if (agent.ReadModel.Now is { State: { ConfigNumber: > 0 } state } && LinkPlan.Of(state.Config) is var next && next != plan)
                    Store(plan = next);
                Follow(plan);
                await Task.Delay(thread.Links is null ? Without : WithLinks, stop);
            }
        }
        finally
        {
            Use(null);
        }
    }

    private void Follow(LinkPlan plan)
    {
        if (!thread.IsStarted) return;
        if (!plan.LinksOf(agent.Who.Name).Any())
        {
            Use(null);
            _routes.Clear();
            return;
        }

        if (thread.Links?.Plan != plan) Use(new(plan, agent.Who.Name, peers, thread));
        var (links, now) = (thread.Links!, MonotonicClock.System.Now);
        var hasChanged = links.Look();
        if (!hasChanged && now < _retryAt) return;
        // Also without a change: the decision loop may have started since.
        agent.Commands.Tell(new LinksSaid(links.View));
        _retryAt = now + Without;
        links.Open();
        var faults = links.Faults.Select(fault => $"{agent.Who.Name} cannot use the link {fault.Link} ({fault.Why})");
        Alarms = [.. faults.Concat(peers.Select(peer => Route(links, peer)).OfType<string>()).Select(Alarm)];

        static AlarmDto Alarm(string text) => AlarmKind.LinkBroken.Raise(text);
    }

    private string? Route(HeartbeatLinks links, HeartbeatPeer peer)
    {
        if (!links.View.Routes.TryGetValue(peer.Name, out var link)) return null;
        var via = links.Plan.AddressOf(link, peer.Name);
        var isKnown = _applied.TryGetValue(peer.Name, out var applied);
        // A detour is set again and again: the kernel drops a route when its card goes down.
        if (isKnown && applied is null && via is null) return null;
        if (_routes.Set(peer.Address.Address, via) is { } why) return $"connections to {peer.Name} cannot use the link {link}: {why}";
        if (via != applied) LinkLog.Routed(_log, peer.Name, link);
        _applied[peer.Name] = via;
        return null;
    }

    private void Use(HeartbeatLinks? links)
    {
        if (thread.Links is not { } old)
        {
            thread.Links = links;
            return;
        }

        (thread.Links, Alarms, _retryAt) = (links, [], default);
        old.Dispose();
        agent.Commands.Tell(new LinksSaid(LinkView.Empty));
    }

    private LinkPlan Stored()
    {
        try
        {
            if (!File.Exists(_file) || JsonSerializer.Deserialize<StoredPlan>(File.ReadAllText(_file)) is not { Format: 1 } stored)
                return LinkPlan.Empty;
            var links = stored.Links.ToImmutableSortedDictionary(link => link.Key, link => Of(link.Value));
            return new(links, stored.GuestLink, stored.Silence);
        }
        catch (Exception e) when (e is IOException or JsonException or FormatException or ArgumentException)
        {
            // The journal has them too.
            return LinkPlan.Empty;
        }

        static LinkConfig Of(Dictionary<string, string> addresses) =>
            new(addresses.ToImmutableSortedDictionary(at => new MemberName(at.Key), at => $"{IPAddress.Parse(at.Value)}"));
    }

    private void Store(LinkPlan plan)
    {
        var links = plan.Links.ToDictionary(l => l.Key, l => l.Value.Addresses.ToDictionary(at => at.Key.Value, at => at.Value));
        try
        {
            if (links.Count == 0) File.Delete(_file);
            else File.WriteAllText(_file, JsonSerializer.Serialize(new StoredPlan(1, links, plan.GuestLink, plan.Silence)));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A full disk has an alarm of its own, and must not keep the links from being used.
        }
    }

    private sealed record StoredPlan(int Format, Dictionary<string, Dictionary<string, string>> Links, string GuestLink, TimeSpan Silence);
}

internal static partial class LinkLog
{
    [LoggerMessage(960, LogLevel.Warning, "connections to {Peer} now use the link {Link}")]
    public static partial void Routed(ILogger log, MemberName peer, string link);
}

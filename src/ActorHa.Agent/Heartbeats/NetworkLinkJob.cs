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

/// <summary>
/// Follows the configured links and reports what is heard on them. In a protected cluster it routes connections around a dead link.
/// </summary>
internal sealed class NetworkLinkJob(AgentContext agent, HeartbeatThread thread, IReadOnlyList<HeartbeatPeer> peers)
{
    private static readonly TimeSpan WithLinks = TimeSpan.FromMilliseconds(100), Without = TimeSpan.FromSeconds(2);

    private readonly string _file = Path.Combine(agent.Settings.StateDir, "links.json");
    private readonly NetworkLinkRoutes _routes = new(LocalMachine.This, thread.Local.Address, $"{agent.Settings.ApiSocket}.routes");
    private readonly ILogger _log = agent.Logs.CreateLogger("links");
    private readonly Dictionary<MemberName, string?> _applied = [];
    private Instant _retryAt;

    /// <summary>
    /// See <see cref="Observing.ActionGate.AllowsRoutes"/>. It is stored with the links, because the next agent may need a route to read
    /// the journal.
    /// </summary>
    private bool _allowsRoutes;

    /// <summary>Sockets that cannot be opened, and routes that cannot be set.</summary>
    public IReadOnlyList<AlarmDto> Alarms { get; private set; } = [];

    public async Task RunAsync(CancellationToken stop)
    {
        (var plan, _allowsRoutes) = Stored();
        try
        {
            while (true)
            {
                if (agent.ReadModel.Now is { State: { ConfigNumber: > 0 } state } && LinkPlan.Of(state.Config) is var next && next != plan)
                    Store(plan = next);
                if (agent.Gate.AllowsRoutes is { } allowsRoutes && allowsRoutes != _allowsRoutes)
                {
                    _allowsRoutes = allowsRoutes;
                    _retryAt = default;
                    Store(plan);
                }

                if (!_allowsRoutes) ClearRoutes();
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
            ClearRoutes();
            return;
        }

        if (thread.Links?.Plan != plan) Use(new(plan, agent.Who.Name, peers, thread));
        var (links, now) = (thread.Links!, MonotonicClock.System.Now);
        var hasChanged = links.Look();
        if (!hasChanged && now < _retryAt) return;
        // The view is sent even if it is unchanged, because the decision loop may have started since.
        var view = _allowsRoutes ? links.View : links.View with { Routes = LinkView.Empty.Routes };
        agent.Commands.Tell(new LinksReported(view));
        _retryAt = now + Without;
        links.Open();
        var self = agent.Who.Name;
        var faults = links.Faults.Select(fault =>
            AlarmKind.LinkBroken.Raise($"{self} cannot use the link {fault.Link} ({fault.Why})", $"{fault.Link} on {self}"));
        Alarms = [.. faults, .. peers.Select(peer => Route(links, peer)).OfType<AlarmDto>()];
    }

    private void ClearRoutes()
    {
        _routes.Clear();
        _applied.Clear();
    }

    private AlarmDto? Route(HeartbeatLinks links, HeartbeatPeer peer)
    {
        if (!_allowsRoutes) return null;
        if (!links.View.Routes.TryGetValue(peer.Name, out var link)) return null;
        var via = links.Plan.AddressOf(link, peer.Name);
        var isKnown = _applied.TryGetValue(peer.Name, out var applied);
        // A detour is set again and again: the kernel drops a route when its card goes down.
        if (isKnown && applied is null && via is null) return null;
        if (_routes.Set(peer.Address.Address, via) is { } why)
            return AlarmKind.LinkBroken.Raise($"connections to {peer.Name} cannot use the link {link}: {why}", $"{link} to {peer.Name}");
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
        agent.Commands.Tell(new LinksReported(LinkView.Empty));
    }

    private (LinkPlan Plan, bool AllowsRoutes) Stored()
    {
        var nothing = (LinkPlan.Empty, false);
        try
        {
            if (!File.Exists(_file) || JsonSerializer.Deserialize<StoredPlan>(File.ReadAllText(_file)) is not { Format: 1 } stored)
                return nothing;
            var links = stored.Links.ToImmutableSortedDictionary(link => link.Key, link => Of(link.Value));
            return (new(links, stored.GuestLink, stored.Silence), stored.AllowsRoutes);
        }
        catch (Exception e) when (e is IOException or JsonException or FormatException or ArgumentException)
        {
            // The links will be read from the journal.
            return nothing;
        }

        static LinkConfig Of(Dictionary<string, string> addresses) =>
            new(addresses.ToImmutableSortedDictionary(at => new MemberName(at.Key), at => $"{IPAddress.Parse(at.Value)}"));
    }

    private void Store(LinkPlan plan)
    {
        var links = plan.Links.ToDictionary(l => l.Key, l => l.Value.Addresses.ToDictionary(at => at.Key.Value, at => at.Value));
        var stored = new StoredPlan(1, links, plan.GuestLink, plan.Silence, _allowsRoutes);
        try
        {
            if (links.Count == 0) File.Delete(_file);
            else File.WriteAllText(_file, JsonSerializer.Serialize(stored));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A full disk has an alarm of its own, and must not keep the links from being used.
        }
    }

    // A file of version 0.4.0 has no AllowsRoutes. Its cluster may be protected, and may need the routes for its quorum.
    private sealed record StoredPlan(
        int Format, Dictionary<string, Dictionary<string, string>> Links, string GuestLink, TimeSpan Silence, bool AllowsRoutes = true);
}

internal static partial class LinkLog
{
    [LoggerMessage(960, LogLevel.Warning, "connections to {Peer} now use the link {Link}")]
    public static partial void Routed(ILogger log, MemberName peer, string link);
}

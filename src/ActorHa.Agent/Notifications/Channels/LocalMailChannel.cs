using ActorHa.Agent.Api;
using ActorHa.Agent.Clustering;
using ActorHa.Agent.Composition;
using ActorHa.Agent.Procedures;
using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Notifications.Channels;

/// <summary>Asks a host to mail its root.</summary>
/// <param name="Notice">The notification.</param>
/// <param name="Items">Its <see cref="Notice.Items"/>, which its own JSON leaves out.</param>
public sealed record LocalMailRequest(Notice Notice, IReadOnlyList<Notice> Items);

/// <summary>Mails root on the first host whose mail server runs. A witness has no Proxmox VE, so it always asks a host.</summary>
internal sealed class LocalMailChannel
{
    private const int MaxItemText = 200;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly MemberIdentity _who;
    private readonly ClusterReadModel _readModel;
    private readonly LastKnownSite _site;
    private readonly HostRequestForwarder<LocalMailRequest, CommandResult> _hosts;

    public LocalMailChannel(MemberIdentity who, ClusterReadModel readModel, LastKnownSite site) =>
        (_who, _readModel, _site, _hosts) = (who, readModel, site, new(NotifyConfig.LocalMail, who.Name, Timeout, MailHereAsync));

    public IClusterService Service => _hosts;

    /// <exception cref="NotificationDeliveryException">No host has taken the mail.</exception>
    public async Task SendAsync(Notice notice, CancellationToken cancel)
    {
        // A summary must fit into one message between members, and its mail has only a line for each item.
        var items = notice.Items.Select(item => item with { Text = PlainText.Short(item.Text, MaxItemText), Situation = null });
        var request = new LocalMailRequest(notice with { Text = NotificationText.Text(notice) }, [.. items]);
        List<string> failures = [];
        foreach (var host in RunningHosts())
        {
            try
            {
                await _hosts.AskAsync(host, request).WaitAsync(cancel);
                return;
            }
            catch (Exception e) when (e is BadCommandException or TimeoutException)
            {
                failures.Add(e.Message);
            }
        }
        throw new NotificationDeliveryException(string.Join("; ", failures.DefaultIfEmpty("no host is running")));
    }

    /// <summary>This host comes first. It needs no journal for that.</summary>
    private IEnumerable<MemberName> RunningHosts()
    {
        if (_who.IsHost) yield return _who.Name;
        if (_readModel.Now is not { State: var s, View: var v }) yield break;
        foreach (var host in s.Config.Hosts.Keys.Where(host => host != v.Self && v.Peer(host).IsHeard)) yield return host;
    }

    private async Task<CommandResult> MailHereAsync(LocalMailRequest request)
    {
        var isConfigured = _site.Channels?.Values.Any(channel => channel.By == NotifyConfig.LocalMail) == true;
        if (!isConfigured) throw new BadCommandException("its configuration has no such channel");
        using var limit = new CancellationTokenSource(Timeout);
        try
        {
            await new LocalMailServer().SendAsync(request.Notice with { Items = request.Items }, limit.Token);
            return new(true, "");
        }
        catch (Exception e) when (e is NotificationDeliveryException or OperationCanceledException)
        {
            throw new BadCommandException(limit.IsCancellationRequested ? $"{NotifyConfig.Sendmail} does not finish" : e.Message);
        }
    }
}

using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorHa.Agent.Notifications;
using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Hooks;
using ActorHa.TestKit;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorHa.Agent.Tests;

/// <summary>
/// The state folder of 0.8.0 on rainbowdash, which has taken mail over and cannot reach its mail server. Most of its readers take a file
/// that they do not understand for an empty one, so a changed format would otherwise go unnoticed.
/// </summary>
public sealed class StoredStateFolderTests
{
    private static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "StoredData", "0.8.0", "state");

    [Fact]
    public void The_agent_knows_the_newest_entry_that_it_has_seen()
    {
        var head = new JournalHead(1, 26, "df269b69716709c5d785fe7ced2aa9d3673efee91fa62fa04cbee4e98a4803af");
        Assert.Equal(head, new JournalHeadFile(Folder).Read());
    }

    [Fact]
    public void An_agent_without_a_majority_knows_whom_to_call_and_which_guests_may_be_down()
    {
        var site = new LastKnownSite(Folder, new ClusterReadModel());

        var channel = site.Channels!["admins"];
        Assert.Equal(("mail", "ann@example.org"), (channel.By, channel.Options["to.0"]));
        Assert.Empty(site.GuestsThatMayBeDown(new(Json("last-known.json")["Boot"]!.GetValue<string>())));
        Assert.Equal(["mail"], site.GuestsThatMayBeDown(new("00010001-0000-4000-8000-000000000000")));
    }

    [Fact]
    public void A_notification_that_was_not_delivered_is_still_queued()
    {
        var outbox = new NotificationOutbox(
            Folder, (_, _, _, _) => throw new InvalidOperationException("nothing is sent"), new FakeTimeProvider(), NullLogger.Instance);

        AssertNothingIsLost(Json("notices.json"), JsonSerializer.SerializeToNode(outbox.Queued));
    }

    [Fact]
    public void The_agent_knows_what_people_have_been_told()
    {
        var stored = Json("notified.json");
        var time = new FakeTimeProvider();
        time.Advance(stored["At"]!.GetValue<DateTimeOffset>() - time.GetUtcNow());

        AssertNothingIsLost(stored["Told"], JsonSerializer.SerializeToNode(new SentNotificationsFile(Folder, time).Read()));
    }

    [Fact]
    public void The_hooks_know_the_managed_guests()
    {
        var list = new ManagedVmList(ManagedVmList.FolderIn(Folder));

        Assert.Equal(["lists"], list.Ids("libvirt"));
        Assert.Equal(["101"], list.Ids("proxmox"));
        Assert.Null(list.IdentityOf("libvirt", "lists"));
        Assert.Equal("6f0c2f3e-8f5b-4c1d-9a57-2b1f0e7d4c10", list.IdentityOf("proxmox", "101"));
    }

    /// <summary>The job would open sockets and set routes, so only its reader is called.</summary>
    [Fact]
    public void The_agent_knows_its_links_before_it_has_read_the_journal()
    {
        const BindingFlags Private = BindingFlags.NonPublic | BindingFlags.Instance;
        var type = typeof(JournalHeadFile).Assembly.GetType("ActorHa.Agent.Heartbeats.NetworkLinkJob", throwOnError: true)!;
        var job = RuntimeHelpers.GetUninitializedObject(type);
        type.GetField("_file", Private)!.SetValue(job, Path.Combine(Folder, "links.json"));

        var (plan, allowsRoutes) = ((LinkPlan, bool))type.GetMethod("Stored", Private)!.Invoke(job, null)!;

        Assert.Equal(["198.51.100.1", "198.51.100.2"], plan.Links["direct"].Addresses.Values);
        Assert.Equal(("main", TimeSpan.FromMilliseconds(350), true), (plan.GuestLink, plan.Silence, allowsRoutes));
    }

    private static JsonNode Json(string name) => JsonNode.Parse(File.ReadAllText(Path.Combine(Folder, name)))!;

    /// <summary>What was read may have more fields than what was stored.</summary>
    private static void AssertNothingIsLost(JsonNode? stored, JsonNode? read)
    {
        switch (stored)
        {
            case JsonObject fields:
                foreach (var (name, value) in fields) AssertNothingIsLost(value, read?[name]);
                break;
            case JsonArray items:
                Assert.Equal(items.Count, read?.AsArray().Count);
                foreach (var (index, item) in items.Index()) AssertNothingIsLost(item, read![index]);
                break;
            default:
                Assert.True(JsonNode.DeepEquals(stored, read), $"{stored?.GetPath()} is read as {read}");
                break;
        }
    }
}

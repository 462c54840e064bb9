using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation.Tests;

/// <summary>Runs with a member that declares the previous version.</summary>
public sealed class OlderMemberTests
{
    [Fact]
    public void The_previous_version_is_the_newest_older_one_that_has_added_an_event()
    {
        var releases = JournalCodec.EventTypes.Values.SelectMany(type => type.GetCustomAttributes(false)).OfType<SinceAttribute>();
        Assert.Equal(releases.Select(since => since.Version).Where(version => version < Readers.Today).Max(), Readers.Previous);
    }

    [Fact]
    public void A_seed_begins_with_an_older_member_and_upgrades_it()
    {
        var run = Run.Play(Plan.Of(7, SiteSize.Two));
        Assert.Null(run.Breach);
        var older = run.World.Members[run.Plan.Variant.OlderMember!.Value].Name;
        var starts = run.World.Journal.Entries.SelectMany(entry => entry.Events).OfType<AgentStarted>().Where(e => e.Member == older);
        Assert.Equal([Readers.Previous, Readers.Today], starts.Select(start => start.Run.Version).Distinct());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_entry_that_the_older_member_could_not_read_is_found_until_its_agent_is_restarted(bool isRestarted)
    {
        var world = new WorldModel(1, Cadence.Agent);
        world.Admin.InstalledVersion = new(0, 5, 0);
        world.Boot(Variant.Plain.Config(), Run.Settle);
        world.Admin.InstalledVersion = Readers.Today;
        if (isRestarted) world.Admin.CrashAgent(TimeSpan.FromSeconds(1));
        world.Run(3);
        world.Journal.Plant(world.Hosts[0], "because", new PowerOffsExpired(world.Hosts[1].Name));
        Assert.Equal(!isRestarted, world.Audit.Breaches.Any(breach => breach.StartsWith("version ", StringComparison.Ordinal)));
    }
}

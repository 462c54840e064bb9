using ActorHa.Agent.Vms;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Tests;

/// <summary>What becomes of a definition that a person has edited in libvirt.</summary>
public sealed class EditFollowerTests
{
    private static readonly VmName Mail = new("mail");

    private static readonly string Text = $$"""
        cluster {
          name = pony, witnesses = [ w ]
          hosts.a { memory = 8G, fencing = [] }
          hosts.b { memory = 8G, fencing = [] }
          # The post office.
          vms.mail { driver = libvirt, memory = 2G, definition = "{{Domain(1)}}" }
        }
        """;

    private readonly List<ApplyConfig> _applied = [];

    [Fact]
    public async Task The_configuration_gets_the_definition_and_more_memory_and_keeps_its_comments()
    {
        var follower = Follower(new(Domain(1), Domain(2)));
        await follower.LookAsync();
        await follower.LookAsync();
        var applied = Assert.Single(_applied);
        Assert.Equal((Domain(2), 3076), (applied.Config.Vms[Mail].Definition.Trim(), applied.Config.Vms[Mail].MemoryMb));
        Assert.Equal(1, applied.Expected);
        Assert.Contains("# The post office.", applied.Text);
        Assert.Empty(follower.Alarms);
    }

    [Fact]
    public async Task A_refusal_is_an_alarm_with_the_reason()
    {
        var follower = Follower(new(Domain(1), Domain(64)));
        await follower.LookAsync();
        Assert.Empty(_applied);
        Assert.Contains("cluster.vms.mail.memory", Assert.Single(follower.Alarms).Because);
    }

    [Fact]
    public async Task An_edit_of_an_older_definition_does_not_undo_a_newer_one()
    {
        await Follower(new(Domain(3), Domain(2))).LookAsync();
        Assert.Empty(_applied);
    }

    private static string Domain(int gibibytes) => $"<domain type='kvm'><memory unit='GiB'>{gibibytes}</memory></domain>";

    private LibvirtEditFollower Follower(VmEdit edit)
    {
        var state = ClusterState.Empty.Evolve([new ConfigurationApplied(1, "", Text, ClusterConfigReader.Parse(Text).Whole(), "test")], 1);
        var view = new View { Self = new("a"), Run = new("run"), Quorate = true };
        view = view with { Described = view.Described.Add(Mail, new(Mail, 0, null, "") { Edit = edit }) };
        return new(view.Self, () => (state, view), Decide, TimeProvider.System);

        Task<CommandResult> Decide(Command command)
        {
            _applied.Add((ApplyConfig)command);
            return Task.FromResult(new CommandResult(true, "applied"));
        }
    }
}

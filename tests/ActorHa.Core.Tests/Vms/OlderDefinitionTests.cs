using static ActorHa.Core.Tests.Case;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>A new definition counts from the next start: until then it is known which VM runs with the old one.</summary>
public sealed class OlderDefinitionTests
{
    [Fact]
    public void An_outdated_definition_is_noted_until_the_vm_is_started_again()
    {
        var site = TheSite();
        Apply(site, "-m 128");
        Assert.NotNull(site.State.Vm(Mail).StartedWith);
        Assert.Null(site.State.Vm(Lists).StartedWith);
        Assert.Null(site.And(new VmStarting(Mail, E(1), I(1), RunOf(A))).State.Vm(Mail).StartedWith);
    }

    /// <summary>A change that is taken back leaves nothing to do; two changes are one.</summary>
    [Fact]
    public void An_unchanged_state_is_not_noted_again()
    {
        var site = TheSite();
        var before = site.State.Config.Vms[Mail].Definition;
        Apply(site, "-m 128");
        var first = site.State.Vm(Mail).StartedWith;
        Apply(site, "-m 256");
        Assert.Equal(first, site.State.Vm(Mail).StartedWith);
        Apply(site, before);
        Assert.Null(site.State.Vm(Mail).StartedWith);
    }

    [Fact]
    public void Nothing_is_noted_where_no_definition_changes()
    {
        var site = TheSite();
        Assert.False(Apply(site, site.State.Config.Vms[Mail].Definition).NotesOlder);
    }

    private static ConfigurationApplied Apply(Case site, string definition)
    {
        var (now, number) = (site.State.Config, site.State.ConfigNumber);
        var config = now with { Vms = now.Vms.SetItem(Mail, now.Vms[Mail] with { Definition = definition }) };
        var told = site.Commands(new ApplyConfig($"text {number}", $"sha of {definition} {number}", config, number, "operator"));
        var applied = Assert.IsType<ConfigurationApplied>(Assert.Single(told.Findings.Next!.Events));
        site.And(applied);
        return applied;
    }
}

using ActorHa.World;

namespace ActorHa.Simulation.Tests;

public sealed class ScenarioRewriteTests
{
    [Fact]
    public void A_change_is_listed_once_with_its_number_of_files()
    {
        var first = ("    5.00 applejack   mail runs (e1)\n", "    5.20 applejack   mail runs (e1)\n    6.00 witness     mail waits 3 s\n");
        var second = ("    7.00 witness     applejack is gone\n", "   16.50 applejack   lists waits 12.5 s\n");

        Assert.Equal(["   1 - MEMBER is gone", "   2 + VM waits N s"], ScenarioRewrite.Summary([first, second]));
    }

    [Fact]
    public void The_boot_is_printed_only_on_request()
    {
        Assert.Equal("boot\n----\n", new Player().Play("boot\n----\n"));
        Assert.Contains("applejack is admitted", new Player().Play("show-boot\nboot\n----\n"), StringComparison.Ordinal);
    }
}

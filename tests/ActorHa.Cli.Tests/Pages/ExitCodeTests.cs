using ActorHa.Core;

namespace ActorHa.Cli.Tests.Pages;

/// <summary>Monitoring depends on exit code 4, so the code and the help must give the same causes.</summary>
public sealed class ExitCodeTests
{
    private static readonly string[] InHelp =
        ExitCodes.Help.Split("needs attention:")[1].Trim().Split('\n', StringSplitOptions.TrimEntries);

    [Fact]
    public void The_help_names_exactly_the_alarms_that_do_not_fail_the_status()
    {
        var named = string.Join(' ', InHelp).Split("except one of these: ")[1].Split(" forecast:")[0].Split(", ");
        Assert.Equal(Enum.GetValues<AlarmKind>().Where(k => !k.FailsStatus()).Select(k => k.Name()).Order(StringComparer.Ordinal), named);
    }
}

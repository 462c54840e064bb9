using ActorHa.Cli.Tests.Setup;
using ActorHa.Configuration;

namespace ActorHa.Cli.Tests;

public sealed class DashboardPasswordTests
{
    [Theory]
    [InlineData("correct horse\n", false, true)]
    [InlineData("\uFEFFcorrect horse\r\n", false, true)]
    [InlineData("correct horse\ncorrect horse\n", true, true)]
    [InlineData("correct horse\ncorrect house\n", true, false)]
    [InlineData("short\n", false, false)]
    [InlineData("", false, false)]
    public async Task Only_the_hash_of_a_good_password_is_stored(string typed, bool atTerminal, bool isStored)
    {
        using var machine = new TestMachine();
        var (code, text, _) = await new Run { Typed = typed, Person = atTerminal, Host = machine.Host }.Of(["dashboard", "password"]);
        Assert.Equal((isStored ? ExitCodes.Ok : ExitCodes.Bad, isStored), (code, File.Exists(machine.Files.DashboardPassword)));
        Assert.DoesNotContain("horse", text);
        Assert.Equal(isStored, text.Contains("The other members keep their passwords"));
        if (isStored)
            Assert.True(PasswordHash.Parse(await File.ReadAllTextAsync(machine.Files.DashboardPassword))!.Matches("correct horse"));
    }
}

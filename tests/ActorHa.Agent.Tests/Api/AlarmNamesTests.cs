using ActorHa.Core;

namespace ActorHa.Agent.Tests.Api;

/// <summary>A page for each alarm.</summary>
public sealed class AlarmNamesTests
{
    private static readonly string Pages = Path.Combine(AppContext.BaseDirectory, "alarms");

    [Fact]
    public void Every_runbook_exists_and_is_in_the_index()
    {
        var index = File.ReadAllText(Path.Combine(Pages, "README.md"));
        Assert.All(Enum.GetValues<AlarmKind>().Select(AlarmKinds.Name), p =>
        {
            var page = File.ReadAllText(Path.Combine(Pages, $"{p}.md")).ReplaceLineEndings("\n");
            Assert.Matches($@"^# {p}: \S+ \S+", page);
            Assert.Contains($"[{p}]({p}.md)", index, StringComparison.Ordinal);
        });
    }

    [Theory]
    [InlineData(AlarmKind.NotProvenOff, "not-proven-off")]
    [InlineData(AlarmKind.VmDoesNotEnd, "vm-does-not-end")]
    [InlineData(AlarmKind.TwoOfOneName, "two-of-one-name")]
    public void An_alarm_has_the_name_of_its_runbook(AlarmKind page, string name) => Assert.Equal(name, page.Name());
}

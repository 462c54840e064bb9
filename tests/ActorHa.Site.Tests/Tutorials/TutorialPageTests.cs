namespace ActorHa.Site.Tests;

public sealed class TutorialPageTests
{
    private const string Text = """
        ## 1. Begin
        ```console
        root@pve1:~# actorha init
        Fence device: ipmi
        root@pve2:~# actorha status
        mail  running  pve1  80ms
        ```
        """;

    private readonly TutorialPage _page = new(Text);

    [Fact]
    public void Commands_and_answers_come_from_the_page()
    {
        var step = _page.Steps[0];

        Assert.Equal(("Begin", "pve1", "actorha init"), (step.Section, step.Member, step.Command));
        Assert.Equal("ipmi", step.AnswerTo("Fence device:"));
        Assert.Null(step.AnswerTo("Witness:"));
    }

    [Theory]
    [InlineData("mail running pve1 1.2s", true)]
    [InlineData("mail running pve2 80ms", false)]
    [InlineData("mail stopped pve1 80ms", false)]
    public void Figures_may_differ_from_the_page_but_words_and_hosts_may_not(string printed, bool matches) =>
        Assert.Equal(matches, _page.Steps[1].MissingIn(printed).Length == 0);

    [Fact]
    public void Rewriting_replaces_only_the_output() => Assert.Equal(
        Text.Replace("Fence device: ipmi", "new", StringComparison.Ordinal),
        _page.With(new Dictionary<TutorialStep, string> { [_page.Steps[0]] = "new" }));
}

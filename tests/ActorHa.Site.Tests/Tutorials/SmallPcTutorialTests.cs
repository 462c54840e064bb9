using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

[Trait("Length", "Long")]
[Trait("Part", "tutorials")]
public sealed class SmallPcTutorialTests(ITestOutputHelper output) : ReferenceSiteTests(output, SmallPcs.Page)
{
    private protected override ReferenceSite Reference => new SmallPcs(Machines);

    [PackageFact(NeedsZfs = true)]
    public Task Each_command_prints_what_the_page_shows() => BuildAsync();
}

using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

[Trait("Length", "Long")]
[Trait("Part", "tutorials")]
public sealed class LibvirtTutorialTests(ITestOutputHelper output) : ReferenceSiteTests(output, LibvirtServers.Page)
{
    private protected override ReferenceSite Reference => new LibvirtServers(Machines);

    [PackageFact]
    public Task Each_command_prints_what_the_page_shows() => BuildAsync();
}

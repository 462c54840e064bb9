using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

[Trait("Length", "Long")]
public sealed class LibvirtTutorialTests(ITestOutputHelper output) : TutorialSiteTests(output, "tutorial-libvirt.md")
{
    [PackageFact]
    public Task Each_command_prints_what_the_page_shows() => FollowAsync();
}

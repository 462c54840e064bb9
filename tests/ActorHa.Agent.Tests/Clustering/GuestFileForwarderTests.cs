using ActorHa.Agent.Guests;
using ActorHa.Core.Tests;
using ActorHa.Ports.Api;
using Xunit.Abstractions;
using static ActorHa.Agent.Tests.Clustering.SiteBench;

namespace ActorHa.Agent.Tests.Clustering;

/// <summary>A guest's files on their way to <c>actorha vm add</c>, in a real management cluster.</summary>
public sealed class GuestFileForwarderTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Only_files_that_a_host_has_signed_can_become_a_definition()
    {
        await using var bench = new SiteBench(output);
        var files = new GuestFilesDto(new Dictionary<string, string> { ["wiki.xml"] = "<domain>ä</domain>", ["a"] = "" }, null);
        var all = new[] { A, B, W }.ToDictionary(
            m => m,
            m => new GuestFileForwarder(m, _ => files with { Warnings = [$"{m}"] })
            {
                Signing = () => (new TestKeys("key", IsHost: m != W), "key"),
            });
        foreach (var (member, forwarder) in all) bench.Start(member, services: forwarder);
        await bench.TogetherAsync(A, B, W);
        Assert.Equal(files.Files, (await AskAsync(B)).Files);
        Assert.Contains("not signed by a host", (await AskAsync(W)).Obstacle);
        Assert.Equal([$"{A}", $"{B}"], (await all[A].AskAsync(A, "wiki", [B, W])).Warnings);

        // A new connection may lose its first message.
        async Task<GuestFilesDto> AskAsync(Core.MemberName member, int tries = 10) =>
            await all[A].AskAsync(member, "wiki") is var answer && tries > 0 && answer.Obstacle?.Contains("does not answer") == true
                ? await AskAsync(member, tries - 1)
                : answer;
    }
}

using System.Reflection;
using System.Text.Json;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Tests.Api;

/// <summary>
/// Programs that were built against a released version keep working. A file in <c>Released</c> holds what that version added, as
/// <see cref="PublicSurface"/> prints it for its assemblies. Its lines never change.
/// </summary>
public sealed class ReleasedApiTests
{
    private static readonly string[] Libraries = ["ActorHa.Ports", "ActorHa.Snmp", "ActorHa.Hocon"];

    [Theory]
    [InlineData("0.1.0")]
    [InlineData("0.2.0")]
    public void Every_public_member_of_a_released_version_is_still_there(string version)
    {
        var released = File.ReadAllLines(Path.Combine(AppContext.BaseDirectory, "Api", "Released", $"{version}.txt"));
        Assert.NotEmpty(released);
        var lost = released.Except(Libraries.Select(Assembly.Load).SelectMany(PublicSurface.Of)).ToList();
        Assert.True(lost.Count == 0, $"add new values as properties, and keep these:\n{string.Join('\n', lost)}");
    }

    [Fact]
    public void A_record_with_an_older_constructor_still_reads_its_newer_fields()
    {
        var entry = new HistoryEntryDto(7, DateTimeOffset.UnixEpoch, "ann", "vm move", "because", [], [], null) { Lost = true };
        var json = JsonSerializer.Serialize(new HistoryDto([entry], 9) { Next = 8 }, ApiContract.Json);
        var read = JsonSerializer.Deserialize<HistoryDto>(json, ApiContract.Json)!;
        var (entries, last) = read;
        var (index, _, who, _, _, _, _, _) = Assert.Single(entries);
        Assert.Equal((9, 8, 7, "ann", true), (last, read.Next, index, who, entries[0].Lost));
    }
}

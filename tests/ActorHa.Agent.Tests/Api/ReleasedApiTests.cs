using System.Text.Json;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Tests.Api;

/// <summary>Programs that were built against a released version keep working. The build checks the rest: PublicAPI.Shipped.txt.</summary>
public sealed class ReleasedApiTests
{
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

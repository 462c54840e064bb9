using System.Text.Json;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Tests.Api;

public sealed class LargeCommandTests
{
    /// <summary>The shared array pool would keep the buffer for escaping once for each thread that has served such a request.</summary>
    [Fact]
    public void A_configuration_is_serialised_without_a_buffer_of_many_times_its_size()
    {
        const int length = 8 * JournalCodec.MaxBytes;
        var command = new ApplyConfigCommand("\n" + new string('x', length), 1, "root");

        var before = GC.GetAllocatedBytesForCurrentThread();
        JsonSerializer.Serialize(Stream.Null, command, ApiContract.Json);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 8 * length);
    }
}

using ActorHa.Core;
using ActorHa.Drivers.Fencing;

namespace ActorHa.Drivers.Tests.Fencing;

public sealed class FenceDriverTraitsTests
{
    [Fact]
    public void The_table_of_traits_names_exactly_the_registered_drivers() =>
        Assert.Equal(FenceDeviceRegistry.Drivers.Order(StringComparer.Ordinal), FenceDriverTraits.Table.Keys.Order(StringComparer.Ordinal));
}

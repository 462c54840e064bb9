using ActorHa.Drivers.Hypervisors.Libvirt;

namespace ActorHa.Drivers.Tests.Libvirt;

public sealed class MigrationRefusalTests
{
    private const int InternalError = 1;

    [Fact]
    public void Hosts_with_one_UUID_move_offline_and_other_internal_errors_are_tried_again()
    {
        var same = new LibvirtException(InternalError, "internal error: Attempt to migrate guest to the same host 03000200-0400-0500-0006");
        Assert.True(LibvirtMigration.IsLasting(same));
        Assert.Contains("host_uuid_source", LibvirtMigration.Explain(same));
        Assert.False(LibvirtMigration.IsLasting(new(InternalError, "internal error: client socket is closed")));
    }
}

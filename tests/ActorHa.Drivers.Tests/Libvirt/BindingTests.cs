using System.Collections.Concurrent;
using ActorHa.Drivers.Hypervisors.Libvirt;
using ActorHa.Drivers.Tests.Qemu;
using ActorHa.Testing;

namespace ActorHa.Drivers.Tests.Libvirt;

/// <summary>The library's calls, with its own driver for tests: domains without processes, in this very program.</summary>
public sealed class BindingTests
{
    private readonly ConcurrentQueue<DomainEvent> _told = new();
    private readonly string _name = $"t{Guid.NewGuid().ToString("n")[..10]}";

    private string Xml => $"<domain type='test'><name>{_name}</name><memory unit='MiB'>64</memory><os><type>hvm</type></os></domain>";

    private LibvirtConnection Open()
    {
        var connection = LibvirtConnection.Open("test:///default");
        connection.Subscribe(e =>
        {
            if (e.Domain == _name) _told.Enqueue(e);
        });
        return connection;
    }

    private Task ToldAsync(DomainEventKind kind) => Bench.UntilAsync(() => _told.Any(e => e.Kind == kind));

    [NeedsFact("libvirtd")]
    public async Task A_domain_starts_is_found_and_forgotten_when_it_ends()
    {
        using var connection = Open();
        Assert.True(connection.IsAlive);
        connection.Create(Xml);
        await ToldAsync(DomainEventKind.Started);
        using (var domain = connection.Find(_name)!)
        {
            Assert.True(domain.IsActive);
            Assert.False(domain.IsPersistent);
            Assert.True(Guid.TryParse(domain.Uuid, out _));
            Assert.Contains(_name, domain.Definition());
            domain.Destroy();
        }

        await ToldAsync(DomainEventKind.Stopped);
        Assert.Null(connection.Find(_name));
    }

    [NeedsFact("libvirtd")]
    public void A_definition_is_kept_and_forgotten_while_the_domain_runs_on()
    {
        using var connection = Open();
        connection.Define(Xml);
        Assert.Equal(Guid.Parse(Uuid(connection)), connection.Defined()[_name]);
        using (var kept = connection.Find(_name)!)
        {
            Assert.False(kept.IsActive);
            Assert.False(kept.StartsWithHost);
            kept.StartsWithHost = true;
            Assert.True(kept.StartsWithHost);
        }

        connection.Create(Xml.Replace("</name>", $"</name><uuid>{Uuid(connection)}</uuid>", StringComparison.Ordinal));
        using var domain = connection.Find(_name)!;
        domain.Undefine(hasTpm: false);
        Assert.True(domain.IsActive);
        Assert.False(domain.IsPersistent);
        Assert.DoesNotContain(_name, connection.Defined().Keys);
        domain.Destroy();
    }

    [NeedsFact("libvirtd")]
    public void A_failure_is_reported_with_libvirts_own_message()
    {
        using var connection = Open();
        Assert.Null(connection.Find("nobody"));
        var refused = Assert.Throws<LibvirtException>(() => connection.Create("<domain/>"));
        Assert.StartsWith("libvirt: ", refused.Message, StringComparison.Ordinal);
        var lost = Assert.Throws<LibvirtException>(() => LibvirtConnection.Open("qemu+unix:///system?socket=/nowhere"));
        Assert.Contains("/nowhere", lost.Message);
    }

    private string Uuid(LibvirtConnection connection)
    {
        using var domain = connection.Find(_name)!;
        return domain.Uuid;
    }
}

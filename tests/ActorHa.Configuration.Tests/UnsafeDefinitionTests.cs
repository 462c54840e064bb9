using System.Text.Json;
using ActorHa.Hocon;

namespace ActorHa.Configuration.Tests;

/// <summary>Definitions that could damage a guest's disk are refused in a new configuration, and stay valid in an applied one.</summary>
public sealed class UnsafeDefinitionTests
{
    private const string Unsafe = "<disk><driver cache='unsafe'/><source file='/srv/mail'/>";

    [Theory]
    [InlineData("-drive file=/srv/mail,cache=unsafe", true)]
    [InlineData("-drive file=/srv/mail,cache.no-flush=on", true)]
    [InlineData("""-blockdev {"driver":"file","filename":"/srv/mail","cache":{"no-flush":true}}""", true)]
    [InlineData("-blockdev file,node-name=f,filename=/srv/mail -blockdev raw,node-name=d,file=f,cache.no-flush=on", true)]
    [InlineData("-drive file=/srv/mail,cache=writeback", false)]
    [InlineData("-drive file=/srv/mail,cache=unsafe,snapshot=on", false)]
    public void Qemu_may_not_ignore_the_flushes_of_a_guest_that_fails_over(string arguments, bool isRefused) =>
        AssertCacheIsRefused(isRefused, $"definition = {JsonSerializer.Serialize(arguments.Split(' '))}");

    [Theory]
    [InlineData($"<devices>{Unsafe}</disk></devices>", true)]
    [InlineData($"<devices>{Unsafe}<transient/></disk></devices>", false)]
    [InlineData(
        "<commandline xmlns='http://libvirt.org/schemas/domain/qemu/1.0'>"
        + "<arg value='-drive'/><arg value='file=/srv/mail,cache=unsafe'/></commandline>",
        true)]
    public void Nor_may_libvirt(string part, bool isRefused) => AssertCacheIsRefused(isRefused, Domain(part));

    [Theory]
    [InlineData("<name>DC01</name>", true)]
    [InlineData("<name>DC01</name><uuid>5b0c7a52-0f0e-4b7b-9c55-3f1f6f0a1c11</uuid>", false)]
    [InlineData("<name>mail</name>", false)]
    public void A_domain_under_another_name_needs_its_uuid(string part, bool isRefused) =>
        Assert.Equal(isRefused ? ["<name>DC01</name>"] : [], FaultsOf(Domain(part)).Select(fault => fault.Found));

    private static string Domain(string part) => $"driver = libvirt, definition = \"<domain>{part}</domain>\"";

    private static void AssertCacheIsRefused(bool isRefused, string keys)
    {
        Assert.Equal(isRefused ? ["cache=unsafe for /srv/mail"] : [], FaultsOf(keys).Select(fault => fault.Found));
        Assert.Empty(FaultsOf($"{keys}, failover = no, hosts = [ a ]"));
    }

    private static IReadOnlyList<HoconError> FaultsOf(string keys)
    {
        var read = ClusterConfigReader.Parse($$"""
            cluster { name = c, witnesses = [ w ], hosts { a { memory = 1G, fencing = [] }, b { memory = 1G, fencing = [] } }
              vms.mail { memory = 1M, {{keys}} }
            }
            """);
        Assert.NotNull(read.Config);
        return read.Doubts.Faults;
    }
}

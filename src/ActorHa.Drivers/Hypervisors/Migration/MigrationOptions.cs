using System.Net;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Migration;

/// <summary>How this host sends and receives guests.</summary>
public sealed record MigrationOptions
{
    /// <summary>The address at which it receives.</summary>
    public IPAddress Address { get; init; } = IPAddress.Loopback;

    /// <summary>The address of another host that receives at all of its addresses.</summary>
    public Func<MemberName, IPAddress?> AddressOf { get; init; } = _ => null;

    /// <summary>Reads the description of this host's processors.</summary>
    internal Func<string> CpuInfo { get; init; } = () => File.ReadAllText("/proc/cpuinfo");
}

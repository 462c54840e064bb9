using System.Diagnostics;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>
/// Checks ahead of a failover whether this host's libvirt could start a VM. That also makes libvirt probe QEMU's capabilities, which would
/// otherwise delay the first failover by seconds.
/// </summary>
internal sealed class LibvirtPreflight(MemberName host)
{
    /// <summary>How often a passed check is repeated: libvirt has to probe QEMU again after an upgrade.</summary>
    private static readonly TimeSpan RecheckInterval = TimeSpan.FromMinutes(10);

    private readonly Dictionary<VmName, (string Definition, long At)> _passed = [];

    /// <summary>Why a VM could not be started; null where it could.</summary>
    internal string? WhyNot(LibvirtConnection connection, VmName vm, string definition)
    {
        var hasPassed = _passed.TryGetValue(vm, out var last) && last.Definition == definition;
        if (hasPassed && Stopwatch.GetElapsedTime(last.At) < RecheckInterval) return null;
        try
        {
            connection.DryRun(DomainXmlBuilder.ForStart(definition, vm, host, Epoch.None));
        }
        catch (Exception e) when (e is LibvirtException or FormatException)
        {
            _passed.Remove(vm);
            return e.Message;
        }

        _passed[vm] = (definition, Stopwatch.GetTimestamp());
        return null;
    }
}

using System.Diagnostics;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>
/// Whether this host's libvirt could start a VM, asked before it must. That also has it learn what its QEMU can do, which takes seconds the
/// first time: they would be the first recovery's.
/// </summary>
internal sealed class LibvirtPreflight(MemberName host)
{
    /// <summary>After an upgrade of QEMU libvirt learns anew.</summary>
    private static readonly TimeSpan Again = TimeSpan.FromMinutes(10);

    private readonly Dictionary<VmName, (string Definition, long At)> _passed = [];

    /// <summary>Why a VM could not be started; null where it could.</summary>
    internal string? WhyNot(LibvirtConnection connection, VmName vm, string definition)
    {
        var hasPassed = _passed.TryGetValue(vm, out var last) && last.Definition == definition;
        if (hasPassed && Stopwatch.GetElapsedTime(last.At) < Again) return null;
        try
        {
            connection.Rehearse(DomainText.ForStart(definition, vm, host, Epoch.None));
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

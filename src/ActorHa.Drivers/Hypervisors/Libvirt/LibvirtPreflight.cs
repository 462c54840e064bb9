using System.Diagnostics;
using System.Xml.Linq;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>
/// Checks ahead of a failover whether this host's libvirt could start a VM. That also makes libvirt probe QEMU's capabilities, which would
/// otherwise delay the first failover by seconds.
/// </summary>
internal sealed class LibvirtPreflight(MemberName host)
{
    /// <summary>How often a passed check is repeated while <see cref="HostVersion"/> stays the same.</summary>
    private static readonly TimeSpan RecheckInterval = TimeSpan.FromMinutes(10);

    private const string UsualEmulator = "/usr/bin/qemu-system-x86_64", Kvm = "/dev/kvm";

    private readonly Dictionary<string, QemuTrials> _emulators = [];
    private readonly Dictionary<VmName, (string Definition, string Host, long At)> _passed = [];

    /// <summary>A text that changes when this host's QEMU is upgraded, or its KVM comes or goes.</summary>
    /// <param name="domain">A domain that may name another QEMU than the usual one.</param>
    internal static string HostVersion(XElement? domain = null) => FileVersions.Of(EmulatorOf(domain), Kvm);

    /// <summary>Why a VM could not be started; null where it could.</summary>
    internal string? WhyNot(LibvirtConnection connection, VmName vm, string definition)
    {
        var version = HostVersion();
        var hasPassed = _passed.TryGetValue(vm, out var last) && (last.Definition, last.Host) == (definition, version);
        if (hasPassed && Stopwatch.GetElapsedTime(last.At) < RecheckInterval) return null;
        _passed.Remove(vm);
        try
        {
            var xml = DomainXmlBuilder.ForStart(definition, vm, host, Epoch.None);
            var commandLine = connection.DryRun(xml);
            if (LackOfCpu(XElement.Parse(xml), commandLine) is { } lack) return $"{host} lacks {lack}";
        }
        catch (Exception e) when (e is LibvirtException or FormatException)
        {
            return e.Message;
        }

        _passed[vm] = (definition, version, Stopwatch.GetTimestamp());
        return null;
    }

    /// <summary>With <c>check='full'</c>, libvirt compares a CPU model's flags only after QEMU has started. So QEMU is asked.</summary>
    private string? LackOfCpu(XElement domain, string commandLine)
    {
        var cpu = domain.Element("cpu");
        if ((string?)cpu?.Attribute("check") != "full" || (string?)cpu.Attribute("mode") is not (null or "custom")) return null;
        var words = commandLine.Split([' ', '\n']);
        if (ValueOf("-cpu") is not { } model) return null;
        var emulator = EmulatorOf(domain);
        if (!_emulators.TryGetValue(emulator, out var qemu)) _emulators[emulator] = qemu = new(emulator, Kvm);
        var accelerator = (string?)domain.Attribute("type") == "kvm" ? "kvm" : "tcg";
        return qemu.Ask(new(ValueOf("-machine")?.Split(',')[0], accelerator, $"{model},enforce"));

        string? ValueOf(string option) => words.SkipWhile(word => word != option).ElementAtOrDefault(1)?.Trim('\'');
    }

    private static string EmulatorOf(XElement? domain) =>
        domain?.Element("devices")?.Element("emulator")?.Value.Trim() is ['/', ..] named ? named : UsualEmulator;
}

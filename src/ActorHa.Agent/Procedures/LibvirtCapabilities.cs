using System.Xml.Linq;

namespace ActorHa.Agent.Procedures;

/// <summary>What this host's libvirt answers to <c>virsh capabilities</c>.</summary>
public sealed class LibvirtCapabilities(XElement capabilities)
{
    /// <summary>Null if libvirt does not answer.</summary>
    public static LibvirtCapabilities? Read() =>
        LocalProgramRunner.TryText("virsh", "capabilities") is { } xml ? new(XElement.Parse(xml)) : null;

    /// <summary>Whether x86-64 guests can use KVM. <c>/dev/kvm</c> may exist although QEMU's user cannot open it.</summary>
    public bool HasKvm => capabilities.Elements("guest").Elements("arch")
        .Where(arch => arch.Attribute("name")?.Value == "x86_64")
        .Elements("domain")
        .Any(domain => domain.Attribute("type")?.Value == "kvm");

    /// <summary>Null if libvirt names no user.</summary>
    internal LibvirtQemuUser? QemuUser
    {
        get
        {
            var labels =
                from model in capabilities.Descendants("secmodel")
                where model.Element("model")?.Value == "dac"
                select model.Element("baselabel")?.Value;
            return labels.FirstOrDefault()?.Split(':') is [var user, var group] ? new(user.TrimStart('+'), group.TrimStart('+')) : null;
        }
    }
}

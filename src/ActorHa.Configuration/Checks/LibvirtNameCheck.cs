using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>
/// Checks the name in a libvirt definition. A running domain is adopted by its UUID or its name. With a different name and no UUID it is
/// not found, and the cluster would start it a second time on the same disks.
/// </summary>
internal static class LibvirtNameCheck
{
    /// <summary>Refuses a definition that has no UUID, and whose name differs from the VM's.</summary>
    public static void Look(string vm, Section section, ConfigWarnings doubts)
    {
        if (section.Value("definition") is not HoconScalar text) return;
        if (LibvirtDomain.Read(text.Text, out _) is not { Uuid: null, Name: { } name }) return;
        if (name == vm || name == "{vm}") return;
        doubts.Fault(text.Origin, section.PathOf("definition"), $"<name>{name}</name>", $"<name>{vm}</name>",
            $"what runs as {name} would not be recognised, and could be started a second time: "
                + "give its <uuid>, which \"virsh dumpxml\" prints");
    }
}

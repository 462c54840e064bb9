using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>
/// A domain that runs is taken over by its identity or its name. Under another name and without an identity it is not found, and the
/// cluster would start it a second time, on the same disks.
/// </summary>
internal static class DomainNames
{
    /// <summary>Warns of a definition that calls the virtual machine otherwise.</summary>
    public static void Look(string vm, Section section, Doubts doubts)
    {
        if (section.Value("definition") is not HoconScalar text) return;
        if (LibvirtDomain.Read(text.Text, out _) is not { Uuid: null, Name: { } name }) return;
        if (name == vm || name == "{vm}") return;
        doubts.Warn(text.Origin, section.PathOf("definition"), $"<name>{name}</name>", $"<name>{vm}</name>",
            $"what runs as {name} is not adopted, but started a second time: "
                + "shut it down first, or give its <uuid>, which \"virsh dumpxml\" prints");
    }
}

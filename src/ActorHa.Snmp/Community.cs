using System.Text;

namespace ActorHa.Snmp;

/// <summary>Versions of SNMP, by the number that stands in a message.</summary>
public enum SnmpVersion
{
    /// <summary>RFC 1157.</summary>
    V1 = 0,

    /// <summary>RFC 1901: version 2 with communities.</summary>
    V2c = 1,

    /// <summary>RFC 3412, with the user-based security model of RFC 3414.</summary>
    V3 = 3,
}

/// <summary>The password of SNMPv1 and v2c. It is sent in clear text in every message, so it does not authenticate a response.</summary>
public sealed class Community
{
    /// <param name="version"><see cref="SnmpVersion.V1"/> or <see cref="SnmpVersion.V2c"/>.</param>
    /// <param name="name">The community string, at most 255 octets of UTF-8.</param>
    /// <exception cref="ArgumentException">Another version, or a community string that is too long.</exception>
    public Community(SnmpVersion version, string name)
    {
        if (version is not (SnmpVersion.V1 or SnmpVersion.V2c))
            throw new ArgumentException("communities belong to SNMPv1 and v2c", nameof(version));
        Octets = Encoding.UTF8.GetBytes(name);
        if (Octets.Length > 255) throw new ArgumentException("a community has at most 255 octets", nameof(name));
        Version = version;
    }

    /// <summary>v1 or v2c.</summary>
    public SnmpVersion Version { get; }

    internal byte[] Octets { get; }

    /// <summary>Names the version, but not the community string, which grants access to devices.</summary>
    public override string ToString() => $"an SNMP{(Version == SnmpVersion.V1 ? "v1" : "v2c")} community";
}

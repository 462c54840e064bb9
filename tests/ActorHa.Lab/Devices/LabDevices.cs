using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorHa.Lab.Chassis;

namespace ActorHa.Lab.Devices;

/// <summary>A site whose hosts have a BMC or a smart plug each in place of the chassis. They listen at the chassis' address.</summary>
public sealed class LabDevices(SiteDescription site, LabPaths paths)
{
    /// <summary>What <see cref="SiteDescription.Device"/> may be.</summary>
    public static readonly IReadOnlyList<string> Kinds = ["modular-server", "redfish", "shelly", "tasmota", "ipmi", "fence_ipmilan"];

    private const int FirstPort = 8000, IpmiPort = 623, HttpPort = 80, HttpsPort = 443;

    /// <summary>They count only after a drill.</summary>
    public bool AreSmartPlugs => site.Device is "shelly" or "tasmota";

    /// <summary>The SHA-256 fingerprint of the certificate that all Redfish BMCs have.</summary>
    public string Fingerprint => Certificate().GetCertHashString(HashAlgorithmName.SHA256);

    private int UsualPort => site.Device switch { "redfish" => HttpsPort, "shelly" or "tasmota" => HttpPort, _ => IpmiPort };

    private IEnumerable<MemberDescription> Hosts => site.Device == Kinds[0] ? [] : site.Members.Where(member => member.Slot is not null);

    private bool AreIpmi => site.Device is "ipmi" or "fence_ipmilan";

    private string CertificateFile => Path.Combine(paths.Dir, "bmc.pfx");

    /// <summary>Writes the BMCs' certificate, and what each host's firmware says about it.</summary>
    public void Write()
    {
        foreach (var host in Hosts)
        {
            if (!File.Exists(CertificateFile))
                File.WriteAllBytes(CertificateFile, RedfishSimulator.NewCertificate().Export(X509ContentType.Pkcs12));
            var firmware = Directory.CreateDirectory(Path.Combine(paths.Etc(host.Name), "sys/class/dmi/id"));
            File.WriteAllText(Path.Combine(firmware.FullName, "product_uuid"), $"{RedfishSimulator.UuidOf(host.Slot!.Value)}\n");
        }
    }

    /// <summary>Lines for every member's own file.</summary>
    public string MemberConf() =>
        string.Concat(Hosts.Select(host => $"\n  sysfs-dir = sys\n  secrets.of-{host.Name}-password-file = ims.password"));

    /// <summary>Lines for the cluster's configuration.</summary>
    public string ClusterConf() => string.Concat(Hosts.Select(host =>
    {
        if (AreIpmi) return IpmiConf(host);
        var own = AreSmartPlugs
            ? $"mac = \"{PlugSimulator.MacOf(host.Slot!.Value)}\""
            : $"user = {RedfishSimulator.User}, fingerprint = \"{Fingerprint}\"";
        var plug = site.Device switch { "shelly" => "0", "tasmota" => "1", _ => "-" };
        return $$"""
            cluster.devices.of-{{host.Name}} { driver = {{site.Device}}, address = "{{site.Chassis.Address}}" }
            cluster.devices.of-{{host.Name}} { port = {{FirstPort + host.Slot}}, {{own}} }
            cluster.hosts.{{host.Name}}.fencing = [{ device = of-{{host.Name}}, plug = "{{plug}}" }]

            """;
    }));

    /// <summary>Starts the devices.</summary>
    public List<IAsyncDisposable> Start(IReadOnlyList<IBlade> blades, ChassisFaults faults) => [.. Hosts.Select(IAsyncDisposable (host) =>
    {
        var blade = blades.Single(b => b.Slot == host.Slot);
        var at = EndPointOf(host);
        if (AreIpmi) return new IpmiSimulator(blade, at, site.Chassis.Password);
        HttpDeviceSimulator device = site.Device switch
        {
            "shelly" => new ShellySimulator(blade, faults),
            "tasmota" => new TasmotaSimulator(blade, faults),
            _ => new RedfishSimulator(blade, faults) { Certificate = Certificate(), DiesWithHost = site.BmcsDieWithHosts },
        };
        device.Password = site.Chassis.Password;
        device.Start(at);
        return device;
    })];

    /// <summary>fence_ipmilan gets its quickest settings: a fixed cipher suite, and no pause after a command.</summary>
    private string IpmiConf(MemberDescription host)
    {
        var port = EndPointOf(host).Port;
        var keys = site.Device == "ipmi"
            ? $"driver = ipmi, user = {IpmiSimulator.User}, port = {port}"
            : "driver = fence-agent, agent = fence_ipmilan, options "
                + $"{{ username = {IpmiSimulator.User}, ipport = {port}, lanplus = 1, port_as_ip = 1, cipher = 3, power_wait = 0 }}";
        return $$"""
            cluster.devices.of-{{host.Name}} { {{keys}} }
            cluster.hosts.{{host.Name}}.fencing = [{ device = of-{{host.Name}}, plug = "{{EndPointOf(host).Address}}" }]

            """;
    }

    private IPEndPoint EndPointOf(MemberDescription host) => host.BmcAddress is { } address
        ? new(IPAddress.Parse(address), UsualPort)
        : new(IPAddress.Parse(site.Chassis.Address), FirstPort + host.Slot!.Value);

    private X509Certificate2 Certificate() => X509CertificateLoader.LoadPkcs12FromFile(CertificateFile, null);
}

using System.Net.Security;
using Microsoft.AspNetCore.Http;

namespace ActorHa.Lab.Devices;

/// <summary>A behaviour of real devices that their driver must cope with. The contract tests run over all of them.</summary>
/// <param name="Name">What the device does.</param>
/// <param name="Driver">Its driver.</param>
/// <param name="Source">Where that is documented or reported.</param>
/// <param name="Apply">Gives a simulated device the behaviour, before it listens.</param>
public sealed record DeviceQuirk(string Name, string Driver, string Source, Action<HttpDeviceSimulator> Apply)
{
    /// <summary>All of them.</summary>
    public static IReadOnlyList<DeviceQuirk> All { get; } =
    [
        LostSession("401 without the announced body", "check_redfish issue 90 (iDRAC 8)", async context =>
        {
            context.Response.StatusCode = 401;
            context.Response.ContentLength = 100;
            await context.Response.Body.FlushAsync();
        }),
        LostSession("403 for a lost session", "OpenStack sushy, connector.py", context =>
        {
            context.Response.StatusCode = 403;
            return Task.CompletedTask;
        }),
        new("redirects to a trailing slash", "redfish", "PegaProx issue 609 (Lenovo x3650 M5), check_redfish pull request 187", device =>
            device.Redirect = request => request.Path.Value!.EndsWith('/') ? null : $"{request.Path}/"),
        new("lists no reset types", "redfish", "bmcweb's processComputerSystemGet", device =>
            ((RedfishSimulator)device).ListsResetTypes = false),
        OldCipher("RSA key exchange only", TlsCipherSuite.TLS_RSA_WITH_AES_256_GCM_SHA384),
        OldCipher("SHA-1 only", TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA),
        new("no free nonce", "shelly", "Shelly's page Authentication (firmware 2.0), openhab-addons issue 21179", device =>
        {
            var plug = (ShellySimulator)device;
            plug.MostNonces = 32;
            for (var other = 0; other < plug.MostNonces; other++) plug.Nonces[$"{other}"] = 1000;
        }),
        new("HTTPS only", "shelly", "home-assistant/core issues 170034 and 180438", device =>
            device.Certificate = RedfishSimulator.NewCertificate()) { Key = "https" },
        new("other words for off and on", "tasmota", "Tasmota's command StateText", device =>
            ((TasmotaSimulator)device).Words = ("AUS", "AN")),
        new("swapped words for off and on", "tasmota", "Tasmota's command StateText", device =>
            ((TasmotaSimulator)device).Words = ("ON", "OFF")),
        new("a meter that lags", "tasmota", "Tasmota's xnrg_01_hlw8012.ino, where it is up to 10 s", device =>
            ((TasmotaSimulator)device).MeterLag = TimeSpan.FromSeconds(1)),
    ];

    /// <summary>The key that must be <c>yes</c> for such a device; null = none.</summary>
    public string? Key { get; init; }

    /// <summary>The one with that name.</summary>
    public static DeviceQuirk Named(string name) => All.Single(quirk => quirk.Name == name);

    private static DeviceQuirk LostSession(string name, string source, Func<HttpContext, Task> answer) =>
        new(name, "redfish", source, device =>
            (((RedfishSimulator)device).SessionsEndAfter, ((RedfishSimulator)device).OnLostSession) = (3, answer));

    private static DeviceQuirk OldCipher(string name, TlsCipherSuite cipher) =>
        new(name, "redfish", "idrac_exporter issue 204, community.general issue 8555", device =>
            (device.Certificate, device.OnlyCipher) = (RedfishSimulator.NewCertificate(isRsa: true), cipher))
        { Key = "old-ciphers" };
}

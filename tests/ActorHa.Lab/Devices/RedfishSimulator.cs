using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using ActorHa.Lab.Chassis;
using Microsoft.AspNetCore.Http;

namespace ActorHa.Lab.Devices;

/// <summary>
/// A BMC. Its resources, sessions and the reset action follow the DMTF's Redfish specification (DSP0266) and its schemas ComputerSystem and
/// Chassis. With the fault <c>Lies</c> its system reads Off while its chassis is On, as OpenBMC's did after a reset of the BMC (openbmc
/// issue 2224). The status for "off already" and stale states are from the release notes of OpenStack Ironic.
/// </summary>
public sealed class RedfishSimulator : HttpDeviceSimulator
{
    /// <summary>Its user.</summary>
    public const string User = "fencer";

    private const string Root = "/redfish/v1", SystemPath = $"{Root}/Systems/1", ChassisPath = $"{Root}/Chassis/1";
    private const string SessionsPath = $"{Root}/SessionService/Sessions", ResetPath = $"{SystemPath}/Actions/ComputerSystem.Reset";

    private bool _isSwitchedOff;
    private int _requests;

    /// <summary>With a certificate of its own.</summary>
    public RedfishSimulator(IBlade blade, ChassisFaults faults)
        : base(blade, faults) => Certificate = NewCertificate();

    /// <summary>After so many requests all sessions end; 0 = never.</summary>
    public int SessionsEndAfter { get; set; }

    /// <summary>Its answer to a token that is no longer valid; null = a complete 401.</summary>
    public Func<HttpContext, Task>? OnLostSession { get; set; }

    /// <summary>The tokens of its sessions. Clearing them is a timeout of all.</summary>
    public HashSet<string> Tokens { get; } = [];

    /// <summary>How many sessions it has room for.</summary>
    public int MostSessions { get; set; } = 8;

    /// <summary>How many logins were tried.</summary>
    public int Logins { get; private set; }

    /// <summary>It is silent while its host has lost the power otherwise than by its own command: a pulled cord.</summary>
    public bool DiesWithHost { get; set; }

    /// <summary>The state that it keeps showing, and goes by; null = the true one.</summary>
    public string? Stale { get; set; }

    /// <summary>Its status for a command that would change nothing.</summary>
    public int StatusIfAlready { get; set; } = 409;

    /// <summary>Its status for every command, which it then does not carry out; null = it obeys.</summary>
    public int? StatusOfCommands { get; set; }

    /// <summary>The system's <c>PowerRestorePolicy</c>; null as on a BMC whose schema is older than 1.6.</summary>
    public string? PowerPolicy { get; set; } = "AlwaysOn";

    /// <summary>The chassis is a blade enclosure with another system, and always on.</summary>
    public bool SharesChassis { get; set; }

    /// <inheritdoc/>
    protected override bool IsDead => base.IsDead || (DiesWithHost && !Blade.HasPower && !_isSwitchedOff);

    private string State => Stale ?? (Blade.HasPower ? "On" : "Off");

    /// <summary>The UUID of the machine in a slot.</summary>
    public static string UuidOf(int slot) => $"4c4c454{slot}-0042-3510-8052-b4c04f4e4c3{slot}";

    /// <summary>A self-signed certificate for the loopback address, with its key.</summary>
    public static X509Certificate2 NewCertificate(bool isRsa = false)
    {
        using AsymmetricAlgorithm key = isRsa ? RSA.Create(2048) : ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = key is RSA rsa
            ? new CertificateRequest("CN=bmc", rsa, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1)
            : new CertificateRequest("CN=bmc", (ECDsa)key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(System.Net.IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        using var made = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddYears(1));
        return X509CertificateLoader.LoadPkcs12(made.Export(X509ContentType.Pkcs12), null, X509KeyStorageFlags.Exportable);
    }

    /// <inheritdoc/>
    protected override async Task<JsonNode?> AnswerAsync(HttpContext context)
    {
        var (request, path) = (context.Request, context.Request.Path.Value!.TrimEnd('/'));
        context.Response.Headers["OData-Version"] = "4.0";
        if (Blade.HasPower) _isSwitchedOff = false;
        if (path == "/redfish") return new JsonObject { ["v1"] = $"{Root}/" };
        if (path == Root) return ServiceRoot();
        var body = request.Method == "POST" ? await JsonNode.ParseAsync(request.Body) : null;
        if (path == SessionsPath && body is not null) return Login(context, body);
        if (SessionsEndAfter > 0 && ++_requests % SessionsEndAfter == 0) Tokens.Clear();
        if (!IsAuthorised(request) && OnLostSession is { } answer)
        {
            await answer(context);
            return null;
        }
        if (!IsAuthorised(request)) return Error(context, 401, "There is no valid session.");
        if (request.Method == "DELETE") return Status(context, Tokens.Remove(path[(SessionsPath.Length + 1)..]) ? 204 : 404);
        if (path == ResetPath && body is not null) return Reset(context, (string?)body["ResetType"]);
        return path switch
        {
            $"{Root}/Systems" => Collection(path, "ComputerSystem", Systems()),
            $"{Root}/Chassis" => Collection(path, "Chassis", [Link(ChassisPath)]),
            SystemPath => ComputerSystem(),
            ChassisPath => Resource(path, "Chassis.v1_5_0.Chassis", new()
            {
                ["ChassisType"] = SharesChassis ? "Enclosure" : "RackMount",
                ["PowerState"] = SharesChassis ? "On" : State,
                ["Links"] = new JsonObject { ["ComputerSystems"] = Systems() },
            }),
            _ => Error(context, 404, "There is no such resource."),
        };
    }

    private static JsonObject Link(string path) => new() { ["@odata.id"] = path };

    private static JsonObject Resource(string path, string type, JsonObject fields)
    {
        (fields["@odata.id"], fields["@odata.type"], fields["Id"], fields["Name"]) =
            (path, $"#{type}", path.Split('/')[^1], type.Split('.')[0]);
        return fields;
    }

    private static JsonObject Collection(string path, string of, JsonArray members) =>
        Resource(path, $"{of}Collection.{of}Collection", new() { ["Members@odata.count"] = members.Count, ["Members"] = members });

    private static JsonObject ServiceRoot() => Resource($"{Root}/", "ServiceRoot.v1_5_0.ServiceRoot", new()
    {
        ["RedfishVersion"] = "1.6.0",
        ["Systems"] = Link($"{Root}/Systems"),
        ["Chassis"] = Link($"{Root}/Chassis"),
        ["Links"] = new JsonObject { ["Sessions"] = Link(SessionsPath) },
    });

    private static JsonNode? Error(HttpContext context, int status, string message) =>
        Status(
            context, status, new JsonObject { ["error"] = new JsonObject { ["code"] = "Base.1.0.GeneralError", ["message"] = message } });

    private JsonArray Systems() => SharesChassis ? [Link(SystemPath), Link($"{Root}/Systems/2")] : [Link(SystemPath)];

    private JsonObject ComputerSystem() => Resource(SystemPath, "ComputerSystem.v1_6_0.ComputerSystem", new()
    {
        ["UUID"] = UuidOf(Blade.Slot).ToUpperInvariant(),
        ["SerialNumber"] = $"SN-{Blade.Slot}",
        ["PowerState"] = Faults.Lies ? "Off" : State,
        ["PowerRestorePolicy"] = PowerPolicy,
        ["Links"] = new JsonObject { ["Chassis"] = new JsonArray(Link(ChassisPath)) },
        ["Actions"] = new JsonObject
        {
            ["#ComputerSystem.Reset"] = new JsonObject
            {
                ["target"] = ResetPath,
                ["ResetType@Redfish.AllowableValues"] = new JsonArray("On", "ForceOff"),
            },
        },
    });

    private bool IsAuthorised(HttpRequest request) =>
        Tokens.Contains(request.Headers["X-Auth-Token"].ToString())
        || request.Headers.Authorization == $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes($"{User}:{Password}"))}";

    private JsonNode? Login(HttpContext context, JsonNode body)
    {
        Logins++;
        if (((string?)body["UserName"], (string?)body["Password"]) != (User, Password)) return Error(context, 401, "The login has failed.");
        if (Tokens.Count >= MostSessions) return Error(context, 503, "There are too many sessions.");
        var token = RandomNumberGenerator.GetHexString(16);
        Tokens.Add(token);
        _requests = 0;
        (context.Response.Headers["X-Auth-Token"], context.Response.Headers.Location) = (token, $"{SessionsPath}/{token}");
        return Status(context, 201, Resource($"{SessionsPath}/{token}", "Session.v1_0_0.Session", []));
    }

    private JsonNode? Reset(HttpContext context, string? type)
    {
        if (StatusOfCommands is { } status) return Error(context, status, "The command is not carried out.");
        if (type is not ("On" or "ForceOff")) return Error(context, 400, "That reset type is not allowed.");
        if (State == (type == "On" ? "On" : "Off")) return Error(context, StatusIfAlready, $"The server is already {State}.");
        Commands++;
        if (Faults.IgnoresSet) return Status(context, 204);
        _isSwitchedOff = type == "ForceOff";
        if (_isSwitchedOff) Blade.CutPower();
        else Blade.RestorePower();
        return Status(context, 204);
    }
}

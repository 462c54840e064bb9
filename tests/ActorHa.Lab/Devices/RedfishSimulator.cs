using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using ActorHa.Lab.Chassis;
using Microsoft.AspNetCore.Http;

namespace ActorHa.Lab.Devices;

/// <summary>
/// A BMC. Each answer names the function of OpenBMC's bmcweb, or the recording of another BMC, that it follows; the messages' texts are its
/// own. With the fault <c>Lies</c> its system reads Off while its chassis is On, as OpenBMC's did after a reset of the BMC (openbmc issue
/// 2224). Stale states are from the release notes of OpenStack Ironic.
/// </summary>
public sealed class RedfishSimulator : HttpDeviceSimulator
{
    /// <summary>Its user.</summary>
    public const string User = "fencer";

    private const string Root = "/redfish/v1", SystemPath = $"{Root}/Systems/1", ChassisPath = $"{Root}/Chassis/1";
    private const string SessionsPath = $"{Root}/SessionService/Sessions", ResetPath = $"{SystemPath}/Actions/ComputerSystem.Reset";

    /// <summary>The token of each session, by the session's ID.</summary>
    private readonly Dictionary<string, string> _sessions = [];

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

    /// <summary>
    /// Its status for a command that would change nothing: an iDRAC's 409 (dellemc-openmanage-ansible-modules issue 132), or an iLO's 400.
    /// </summary>
    public int StatusIfAlready { get; set; } = 409;

    /// <summary>
    /// The key under which it sends only a message's ID and arguments, as an iLO does (goldyfruit/ansible-ilo issue 1); null = it sends
    /// the text too.
    /// </summary>
    public string? OnlyMessageKey { get; set; }

    /// <summary>Whether the reset action lists its types. bmcweb's only links to an <c>ActionInfo</c>.</summary>
    public bool ListsResetTypes { get; set; } = true;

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
        // sendUnauthorized
        if (!IsAuthorised(request)) return Status(context, 401);
        if (request.Method == "DELETE") return Logout(context, path[(SessionsPath.Length + 1)..]);
        if (path == ResetPath && body is not null) return Reset(context, (string?)body["ResetType"]);
        return path switch
        {
            // handleComputerSystemCollectionGet
            $"{Root}/Systems" => Collection(path, "ComputerSystem", Systems()),
            $"{Root}/Chassis" => Collection(path, "Chassis", [Link(ChassisPath)]),
            SystemPath => ComputerSystem(),
            // chassis.hpp
            ChassisPath => Resource(path, "Chassis.v1_5_0.Chassis", new()
            {
                ["ChassisType"] = SharesChassis ? "Enclosure" : "RackMount",
                ["PowerState"] = SharesChassis ? "On" : State,
                ["Links"] = new JsonObject { ["ComputerSystems"] = Systems() },
            }),
            _ => Error(context, 404, "ResourceNotFound", path),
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

    /// <summary><c>handleServiceRootGetImpl</c>.</summary>
    private static JsonObject ServiceRoot() => Resource($"{Root}/", "ServiceRoot.v1_5_0.ServiceRoot", new()
    {
        ["RedfishVersion"] = "1.6.0",
        ["Systems"] = Link($"{Root}/Systems"),
        ["Chassis"] = Link($"{Root}/Chassis"),
        ["Links"] = new JsonObject { ["Sessions"] = Link(SessionsPath) },
    });

    /// <summary><c>addMessageToErrorJson</c>, or an iLO's form.</summary>
    private JsonNode? Error(HttpContext context, int status, string name, params string[] arguments)
    {
        var (id, text) = ($"Base.1.19.{name}", $"The request has failed: {name}.");
        var info = new JsonObject { [OnlyMessageKey ?? "MessageId"] = id, ["MessageArgs"] = new JsonArray([.. arguments]) };
        if (OnlyMessageKey is null) info["Message"] = text;
        else (id, text) = ("iLO.0.10.ExtendedInfo", "See @Message.ExtendedInfo.");
        var error = new JsonObject { ["code"] = id, ["message"] = text, ["@Message.ExtendedInfo"] = new JsonArray(info) };
        return Status(context, status, new JsonObject { ["error"] = error });
    }

    /// <summary><c>messages::success</c> leaves the status at 200.</summary>
    private static JsonObject Success() =>
        new() { ["@Message.ExtendedInfo"] = new JsonArray(new JsonObject { ["MessageId"] = "Base.1.19.Success" }) };

    private JsonArray Systems() => SharesChassis ? [Link(SystemPath), Link($"{Root}/Systems/2")] : [Link(SystemPath)];

    /// <summary><c>processComputerSystemGet</c> and <c>getHostState</c>.</summary>
    private JsonObject ComputerSystem() => Resource(SystemPath, "ComputerSystem.v1_6_0.ComputerSystem", new()
    {
        ["UUID"] = UuidOf(Blade.Slot).ToUpperInvariant(),
        ["SerialNumber"] = $"SN-{Blade.Slot}",
        ["PowerState"] = Faults.Lies ? "Off" : State,
        ["PowerRestorePolicy"] = PowerPolicy,
        ["Links"] = new JsonObject { ["Chassis"] = new JsonArray(Link(ChassisPath)) },
        ["Actions"] = new JsonObject { ["#ComputerSystem.Reset"] = ResetAction() },
    });

    private JsonObject ResetAction() => ListsResetTypes
        ? new() { ["target"] = ResetPath, ["ResetType@Redfish.AllowableValues"] = new JsonArray("On", "ForceOff") }
        : new() { ["target"] = ResetPath, ["@Redfish.ActionInfo"] = $"{SystemPath}/ResetActionInfo" };

    private bool IsAuthorised(HttpRequest request) =>
        Tokens.Contains(request.Headers["X-Auth-Token"].ToString())
        || request.Headers.Authorization == $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes($"{User}:{Password}"))}";

    /// <summary><c>handleSessionCollectionPost</c> and <c>processAfterSessionCreation</c>; <c>sessionLimitExceeded</c>.</summary>
    private JsonNode? Login(HttpContext context, JsonNode body)
    {
        Logins++;
        var isRight = ((string?)body["UserName"], (string?)body["Password"]) == (User, Password);
        if (!isRight) return Error(context, 401, "ResourceAtUriUnauthorized", SessionsPath);
        if (Tokens.Count >= MostSessions) return Error(context, 503, "SessionLimitExceeded");
        var (id, token) = ($"{Logins}", RandomNumberGenerator.GetHexString(16));
        _sessions[id] = token;
        Tokens.Add(token);
        _requests = 0;
        (context.Response.Headers["X-Auth-Token"], context.Response.Headers.Location) = (token, $"{SessionsPath}/{id}");
        return Status(context, 201, Resource($"{SessionsPath}/{id}", "Session.v1_0_0.Session", []));
    }

    /// <summary><c>handleSessionDelete</c>.</summary>
    private JsonNode? Logout(HttpContext context, string id) =>
        _sessions.Remove(id, out var token) && Tokens.Remove(token) ? Success() : Error(context, 404, "ResourceNotFound", id);

    /// <summary><c>processComputerSystemResetActionPost</c>.</summary>
    private JsonNode? Reset(HttpContext context, string? type)
    {
        if (StatusOfCommands is { } status) return Error(context, status, status == 403 ? "InsufficientPrivilege" : "GeneralError");
        if (type is not ("On" or "ForceOff")) return Error(context, 400, "ActionParameterValueNotInList", $"{type}");
        if (State == (type == "On" ? "On" : "Off")) return Error(context, StatusIfAlready, "InvalidOperationForSystemState", State);
        Commands++;
        if (Faults.IgnoresSet) return Success();
        _isSwitchedOff = type == "ForceOff";
        if (_isSwitchedOff) Blade.CutPower();
        else Blade.RestorePower();
        return Success();
    }
}

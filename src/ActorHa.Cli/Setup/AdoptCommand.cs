using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorHa.Cli.Commands;
using ActorHa.Configuration;
using ActorHa.Hocon;
using ActorHa.Hooks;
using ActorHa.Setup;
using ActorHa.Setup.Services;

namespace ActorHa.Cli.Setup;

/// <summary><c>actorha init --adopt</c>: moves a member that was installed by hand to the package. VMs and etcd keep running.</summary>
internal sealed class AdoptCommand(CommandContext call, SetupMachine machine)
{
    private const string Program = "/usr/bin/actorha", OldProgram = "/usr/local/bin/actorha";

    private static readonly string[] Units =
    [
        "actorha-agent.service", "actorha-etcd.service", "actorha-storage.service", "actorha-evacuate.service", "actorha-update.service",
        "actorha-watchdog.service",
    ];

    private readonly SetupFiles _files = machine.Files;
    private readonly LocalMachine _host = call.Terminal.Host;

    private string Backup => _files.At("before-adoption");

    public async Task<int> RunAsync(string? authorityKey, bool yes)
    {
        using var held = machine.Lock();
        var settings = machine.Settings();
        SetupMachine.Refuse(Obstacles(settings, authorityKey));
        machine.Print($"The package's programs and units will replace those installed by hand; the old files go to {Backup}.");
        if (!yes && !call.Terminal.Confirm($"Restart the agent of {settings.Name}? Its VMs keep running.")) return ExitCodes.Bad;
        if (authorityKey is not null) SetupFiles.WritePrivate(_files.AuthorityKey, await File.ReadAllTextAsync(authorityKey, call.Cancel));
        if (!File.Exists(_files.Peers) || !File.ReadAllText(_files.Member).Contains("peers.conf", StringComparison.Ordinal))
            SplitPeers(settings);
        foreach (var unit in Units) MoveAway(_host.At($"/etc/systemd/system/{unit}"));
        // Hooks hold the path of the command that wrote them.
        if (File.Exists(_host.At(OldProgram)) && new FileInfo(_host.At(OldProgram)).LinkTarget != Program)
        {
            MoveAway(_host.At(OldProgram));
            File.CreateSymbolicLink(_host.At(OldProgram), Program);
        }

        new SystemdServices(call.Terminal.Host).ReloadUnits();
        machine.Services.Restart(MemberServices.Agent, waits: true);
        await machine.StartAgentAsync();
        var code = ExitCodes.Ok;
        foreach (var hook in AllHooks.Of(_host).Where(hook => hook.IsHere && hook.Look(null).IsInstalled))
            code = Math.Max(code, await HookCommands.OnAsync(call, hook.Driver));
        machine.Print($"{settings.Name} now runs from the package. You can delete /opt/actorha.");
        if (!File.Exists(_files.AuthorityKey))
            machine.Print("To renew certificates and add members automatically, run actorha init --adopt --ca-key FILE.");
        return code;
    }

    private IEnumerable<string> Obstacles(MemberSettings settings, string? authorityKey)
    {
        if (!File.Exists(_host.At(Program))) yield return "the actorha package is not installed: install it first";
        var dropIns =
            Units.Select(unit => _host.At($"/etc/systemd/system/{unit}.d")).Where(Directory.Exists).SelectMany(Directory.GetFiles);
        foreach (var file in dropIns.Where(file => File.ReadAllText(file).Contains("/opt/actorha", StringComparison.Ordinal)))
            yield return $"{file} names /opt/actorha: remove that line";
        if (authorityKey is null) yield break;
        // New members are told these addresses.
        if (settings.Etcd.Endpoint.IsLoopback || !SetupMachine.Addresses.Contains(settings.Heartbeat.Listen.Address))
            yield return "with --ca-key, member.etcd.endpoint and member.heartbeat.listen must have addresses that the others can reach";
        if (!_files.AreUsedBy(settings))
            yield return $"with --ca-key, the member's certificates must be in {_files.At("tls")}, as the manual has them";
        else if (!IsKeyOfAuthority(authorityKey))
            yield return $"{authorityKey} is not the key of the CA that signed this member's certificate";
    }

    private bool IsKeyOfAuthority(string file)
    {
        try
        {
            using var authority = new KeyPair(File.ReadAllText(_files.AuthorityCertificate), File.ReadAllText(file)).Load();
            using var own = X509Certificate2.CreateFromPem(_files.Own.Certificate);
            return Certificates.IsSignedBy(own, authority);
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException or IOException)
        {
            return false;
        }
    }

    /// <summary>Writes the member's own settings out without its peers, which the agent maintains from now on.</summary>
    private void SplitPeers(MemberSettings settings)
    {
        var root = HoconDocument.Load(_files.Member).Whole();
        ((HoconObject)root.Fields["member"].Value).Fields.Remove("peers");
        Directory.CreateDirectory(Backup);
        File.Copy(_files.Member, Path.Combine(Backup, "actorha.conf"), overwrite: true);
        _files.WritePeers(MemberAddress.AllOf(settings).Skip(1));
        var own = HoconPrinter.Print(root, [.. root.Fields.Keys.Where(key => key is "member" or "akka")]);
        SetupFiles.WritePrivate(_files.Member, $"include \"peers.conf\"\n\n{own}");
    }

    private void MoveAway(string file)
    {
        if (!File.Exists(file)) return;
        Directory.CreateDirectory(Backup);
        File.Move(file, Path.Combine(Backup, Path.GetFileName(file)), overwrite: true);
    }
}

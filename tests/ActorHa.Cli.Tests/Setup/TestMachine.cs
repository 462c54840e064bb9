using System.Net;
using ActorHa.Cli.Setup;
using ActorHa.Configuration;
using ActorHa.Hooks;
using ActorHa.Setup;

namespace ActorHa.Cli.Tests.Setup;

/// <summary>A machine's file system in a temporary folder, with a clock that the test sets.</summary>
internal sealed class TestMachine : TimeProvider, IDisposable
{
    public const string Password = "chassis-password", HeartbeatKey = "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff";

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("actorha-setup-");

    public TestMachine() => Files = new SetupFiles(Host = new LocalMachine(_root.FullName, (_, _) => null));

    public LocalMachine Host { get; }

    public SetupFiles Files { get; }

    public DateTimeOffset Now { get; set; } = DateTimeOffset.UtcNow;

    public static MemberAddress Member(string name, int number) => MemberAddress.At(name, IPAddress.Parse($"192.0.2.{number}"));

    /// <summary>A host with a cable of its own, in 198.51.100.0/24, and the LAN. Its name server knows a few names.</summary>
    public static LocalNetwork Network(string name) => new(
        name,
        [(IPAddress.Parse("198.51.100.1"), 24), (IPAddress.Parse("192.0.2.11"), 24)],
        to => IPAddress.Parse($"{to}".StartsWith("198.", StringComparison.Ordinal) ? "198.51.100.1" : "192.0.2.11"),
        host => host.ToLowerInvariant() switch
        {
            "rainbowdash" or "rainbowdash.example.org" or "elm" => [IPAddress.Parse("198.51.100.2"), IPAddress.Parse("192.0.2.12")],
            "pi.example.org" => [IPAddress.Parse("192.0.2.13")],
            "chassis" => [IPAddress.Parse("192.0.2.2")],
            _ => host == name ? [IPAddress.Parse("127.0.1.1")] : [],
        });

    public override DateTimeOffset GetUtcNow() => Now;

    /// <summary>Makes it the first member of a new cluster.</summary>
    public MemberSettings Found()
    {
        var self = Member("applejack", 11);
        var setup = new MemberSetup(
            "office", self, false, [Member("witness", 13)], Certificates.NewAuthority("office", Now), HeartbeatKey,
            new Dictionary<string, string> { ["ims-password"] = Password });
        Files.Install(setup, Certificates.NewMember(setup.Authority, self.Name, self.Address, Now));
        return MemberSettingsReader.Load(Files.Member).Whole();
    }

    public TestMachine With(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Host.At(path))!);
        File.WriteAllText(Host.At(path), text);
        return this;
    }

    /// <summary>Installs an ipmitool that says "on" to the right password, and reaches no network.</summary>
    public TestMachine WithIpmiTool()
    {
        const string program = FenceAgentPackage.IpmiTool;
        With(program, $"#!/bin/sh\n[ \"$IPMI_PASSWORD\" = {Password} ] || {{ echo '> RAKP 2 HMAC is invalid' >&2; exit 1; }}\n"
            + "printf 'RAW REQ (channel=0x0 netfn=0x0 lun=0x0 cmd=0x1 data_len=0)\\nRAW RSP (3 bytes)\\n' >&2\n"
            + "echo ' 01 00 00'\n");
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(Host.At(program), UnixFileMode.UserRead | UnixFileMode.UserExecute);
        return this;
    }

    public void Dispose() => _root.Delete(recursive: true);
}

using System.Net;
using ActorHa.Configuration;
using ActorHa.Hooks;
using ActorHa.Setup;

namespace ActorHa.Cli.Tests.Setup;

/// <summary>A machine's file system in a temporary folder, with a clock that the test sets.</summary>
internal sealed class TestMachine : TimeProvider, IDisposable
{
    public const string Password = "chassis-password", HeartbeatKey = "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff";

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("actorha-setup-");

    public TestMachine() => Files = new SetupFiles(Host = new Host(_root.FullName, (_, _) => null));

    public Host Host { get; }

    public SetupFiles Files { get; }

    public DateTimeOffset Now { get; set; } = DateTimeOffset.UtcNow;

    public static MemberAddress Member(string name, int number) => MemberAddress.At(name, IPAddress.Parse($"192.0.2.{number}"));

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

    public void Dispose() => _root.Delete(recursive: true);
}

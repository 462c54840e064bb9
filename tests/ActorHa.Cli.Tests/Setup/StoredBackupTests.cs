using System.Formats.Tar;
using System.IO.Compression;
using ActorHa.Cli.Recovery;
using ActorHa.Cli.Setup;
using ActorHa.Configuration;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Tests.Setup;

/// <summary>Backups that earlier releases have written, given to <c>init</c> as docs/recover.md says.</summary>
public sealed class StoredBackupTests : IDisposable
{
    private readonly TestMachine _machine = new();

    private string Configuration => Unpacked("cluster.conf");

    public void Dispose() => _machine.Dispose();

    [Theory]
    [InlineData("0.4.0")]
    [InlineData("0.5.0")]
    [InlineData("0.8.0")]
    public async Task A_backup_gives_a_new_cluster_its_members_its_guests_and_its_passwords(string release)
    {
        Unpack(release);
        var members = await File.ReadAllLinesAsync(Unpacked("members"));
        var options = new InitOptions
        {
            Config = Configuration,
            Hosts = members[..2],
            Witness = members[2],
            PasswordFile = Unpacked("ims-password"),
            Yes = true,
        };
        var terminal = new Terminal { Out = TextWriter.Null, Error = TextWriter.Null, In = TextReader.Null, Host = _machine.Host };
        var answers = new InitAnswers(terminal, asks: false) { Network = TestMachine.Network("applejack") };
        var dialog = new InitDialog(terminal, options, answers)
        {
            Obstacles = _ => [],
            TryDevices = (_, _, _) => Task.FromResult<IReadOnlyList<FindingDto>>([]),
        };

        var choices = (await dialog.RunAsync())!;

        Assert.Equal("ponyville", choices.Plan.Config.Name);
        Assert.Equal(
            ["applejack 192.168.41.11", "rainbowdash 192.168.41.12", "witness 192.168.41.13"],
            choices.Plan.Members.Select(member => $"{member.Name} {member.Address}"));
        Assert.Equal(["lists", "mail"], choices.Plan.Config.Vms.Keys.Select(vm => vm.Value));
        Assert.Equal(new Dictionary<string, string> { ["ims-password"] = "SNMPpass" }, choices.Passwords);
    }

    [Theory]
    [InlineData("0.4.0", null)]
    [InlineData("0.5.0", "lists was stopped, mail ran")]
    [InlineData("0.8.0", "lists was stopped, mail ran")]
    public void A_backup_since_0_5_0_says_which_guests_ran(string release, string? expected)
    {
        Unpack(release);
        var guests = BackupGuestsFile.Beside(Configuration)?.Select(guest => $"{guest.Name} {(guest.Running ? "ran" : "was stopped")}");
        Assert.Equal(expected, guests is null ? null : string.Join(", ", guests));
    }

    [Theory]
    [InlineData("0.4.0")]
    [InlineData("0.5.0")]
    public void A_backup_before_0_6_0_has_no_users(string release)
    {
        Unpack(release);
        Assert.Null(BackupFile.Read<DashboardUserCommand>(Configuration, BackupFile.Users));
    }

    [Fact]
    public void A_backup_of_0_8_0_has_the_dashboards_users_with_their_passwords()
    {
        Unpack("0.8.0");
        var user = Assert.Single(BackupFile.Read<DashboardUserCommand>(Configuration, BackupFile.Users)!);
        Assert.Equal(("ann", "operator"), (user.Name, user.Role));
        Assert.True(PasswordHash.Parse(user.Hash!)!.Matches("made-up-password"));
    }

    private string Unpacked(string name) => _machine.Host.At($"/actorha/{name}");

    private void Unpack(string release)
    {
        using var file = File.OpenRead(Path.Combine(AppContext.BaseDirectory, "StoredData", release, "backup.tar.gz"));
        using var archive = new GZipStream(file, CompressionMode.Decompress);
        TarFile.ExtractToDirectory(archive, _machine.Host.Root, overwriteFiles: false);
    }
}

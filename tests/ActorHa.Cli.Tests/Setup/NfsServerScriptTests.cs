using System.Diagnostics;
using System.Text;
using ActorHa.Setup.Nfs;
using ActorHa.Testing;

namespace ActorHa.Cli.Tests.Setup;

/// <summary>A real shell runs the script, with root's home and the server's paths in a temporary folder.</summary>
public sealed class NfsServerScriptTests : IDisposable
{
    private const string Program = "/usr/local/sbin/actorha-nfs-clients", KeysFile = "/root/.ssh/authorized_keys";

    private readonly TestMachine _server = new();

    private string Keys => File.ReadAllText(_server.Host.At(KeysFile));

    public void Dispose() => _server.Dispose();

    [NeedsFact("sh")]
    public void Each_host_gets_a_line_with_the_addresses_of_all_and_a_repetition_changes_nothing()
    {
        for (var run = 0; run < 2; run++)
        {
            Install("pve1", "192.0.2.11");
            Install("pve2", "192.0.2.12");
            Assert.Equal(Line("pve2", "192.0.2.12", "192.0.2.11 192.0.2.12") + Line("pve1", "192.0.2.11", "192.0.2.11 192.0.2.12"), Keys);
        }

        Assert.Equal([_server.Host.At(KeysFile)], Directory.GetFiles(_server.Host.At("/root/.ssh")));
        if (!OperatingSystem.IsWindows())
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(_server.Host.At(KeysFile)));
    }

    [NeedsFact("sh")]
    public void The_installed_program_is_the_repositorys_and_runs()
    {
        Install("pve1", "192.0.2.11");
        using var embedded = new StreamReader(typeof(NfsKey).Assembly.GetManifestResourceStream("nfs-clients")!);
        Assert.Equal(embedded.ReadToEnd(), File.ReadAllText(_server.Host.At(Program)));
        Assert.Contains("name the hosts' addresses", Shell(_server.Host.At(Program), "192.0.2.11").Errors);
    }

    [NeedsFact("sh")]
    public void A_replaced_host_takes_its_old_key_and_address_away()
    {
        Install("pve1", "2001:db8::1");
        Install("pve10", "2001:db8::2");
        Install("pve1", "2001:db8::3", key: "NEW");
        const string both = "2001:db8::2 2001:db8::3";
        Assert.Equal(Line("pve10", "2001:db8::2", both) + Line("pve1", "2001:db8::3", both, key: "NEW"), Keys);
    }

    [NeedsFact("sh")]
    public void All_other_lines_stay_byte_for_byte_also_behind_a_link()
    {
        var ofOtherCluster = Line("pve1", "192.0.2.31", "192.0.2.31 192.0.2.11").Replace("=office", "=office2");
        byte[] others = [.. Encoding.UTF8.GetBytes($"  # a\\n * %s $HOME \r\n\n{ofOtherCluster}ssh-rsa AAAA "), 0xe4, 0xff];
        var target = _server.With("/etc/pve/priv/authorized_keys", "").Host.At("/etc/pve/priv/authorized_keys");
        File.WriteAllBytes(target, others);
        Directory.CreateDirectory(_server.Host.At("/root/.ssh"));
        File.CreateSymbolicLink(_server.Host.At(KeysFile), target);
        for (var run = 0; run < 2; run++) Install("pve1", "192.0.2.11");
        Assert.Equal([.. Encoding.UTF8.GetBytes(Line("pve1", "192.0.2.11", "192.0.2.11")), .. others], File.ReadAllBytes(target));
        Assert.Equal(target, new FileInfo(_server.Host.At(KeysFile)).LinkTarget);
    }

    [NeedsFact("sh")]
    public void A_host_that_a_line_by_hand_lists_gets_that_lines_addresses()
    {
        const string byHand = $"restrict,command=\"{Program} 192.0.2.11 192.0.2.12\" ssh-ed25519 A root@pve1\n"
            + $"restrict,command=\"{Program} 192.0.2.31 192.0.2.32\" ssh-ed25519 B root@elsewhere\n";
        _server.With(KeysFile, byHand);
        Install("pve2", "192.0.2.12");
        Assert.Equal(Line("pve2", "192.0.2.12", "192.0.2.11 192.0.2.12") + byHand, Keys);
    }

    [NeedsFact("sh")]
    public void Without_a_writable_usr_the_program_lies_beside_the_keys_and_earlier_lines_follow_it()
    {
        Install("pve1", "192.0.2.11");
        // Permissions do not stop root, so a file takes the folder's place.
        Directory.Delete(_server.Host.At("/usr/local"), recursive: true);
        _server.With("/usr/local", "");
        const string both = "192.0.2.11 192.0.2.12";
        var lines = Line("pve2", "192.0.2.12", both) + Line("pve1", "192.0.2.11", both);
        for (var run = 0; run < 2; run++)
        {
            Install("pve2", "192.0.2.12");
            Assert.Equal(lines.Replace(Program, "sh .ssh/actorha-nfs-clients"), Keys);
        }

        // sshd runs the forced command in root's home.
        var command = Keys.Split('"')[1];
        Assert.Contains("there is no /nonexistent", Shell($"cd && NFSD_CLIENTS=/nonexistent {command}", "192.0.2.12").Errors);
    }

    [NeedsFact("sh")]
    public void A_server_that_cannot_expire_a_client_is_left_alone()
    {
        _server.With("/proc/fs/nfsd/threads", "8\n");
        Assert.Equal((1, "the server needs Linux 5.3 or later\n"), Shell(NfsServerScript.For("office", "pve1", "a b"), "192.0.2.11"));
        Assert.False(Path.Exists(_server.Host.At("/root")) || Path.Exists(_server.Host.At(Program)));
    }

    private static string Line(string host, string address, string all, string key = "KEY") =>
        $"restrict,command=\"{Program} {all}\" ssh-ed25519 {key} actorha cluster=office host={host} address={address}\n";

    private void Install(string host, string address, string key = "KEY") =>
        Assert.Equal((0, ""), Shell(NfsServerScript.For("office", host, $"ssh-ed25519 {key}"), address));

    private (int Code, string Errors) Shell(string command, string caller)
    {
        var start = new ProcessStartInfo("sh", ["-c", command]) { RedirectStandardError = true };
        start.Environment["HOME"] = _server.Host.At("/root");
        start.Environment["ACTORHA_NFS_ROOT"] = _server.Host.Root;
        start.Environment["SSH_CONNECTION"] = $"{caller} 50000 192.0.2.14 22";
        using var shell = Process.Start(start)!;
        var errors = shell.StandardError.ReadToEnd();
        shell.WaitForExit();
        return (shell.ExitCode, errors);
    }
}

using static ActorHa.Configuration.Tests.Texts;

namespace ActorHa.Configuration.Tests;

/// <summary>Values as people write them, and those that look right and are not.</summary>
public sealed class ForgivingValuesTests
{
    private const string Mail =
        "cluster.notify.ops { by = mail, server = \"192.0.2.1:587\", from = \"ha@example.org\", to = [ \"a@b.org\" ] }\n";

    private const string Chat = "cluster.notify.chat { by = webhook, secrets = [ url ] }\n";

    [Theory]
    [InlineData("vms.mail.preemptible", "Yes", "yes")]
    [InlineData("vms.mail.steady-after", "5 min", "5m")]
    [InlineData("vms.mail.stop-grace", "30 sec", "30s")]
    [InlineData("vms.mail.on-guest-shutdown", "Stay-Off", "stay-off")]
    [InlineData("vms.mail.driver", "QEMU", "qemu")]
    [InlineData("notify.chat.format", "Slack", "slack")]
    [InlineData("notify.chat.by", "Webhook", "webhook")]
    [InlineData("notify.ops.security", "TLS", "tls")]
    [InlineData("devices.ims.driver", "Modular-Server", "modular-server")]
    [InlineData("devices.ims.auth", "md5", "MD5")]
    public void A_word_in_another_spelling_means_the_same(string key, string written, string usual)
    {
        Core.ClusterConfig With(string value) => ClusterConfigReader.Parse($"{Site}{Mail}{Chat}cluster.{key} = {value}").Whole();
        Assert.Empty(ConfigDiff.Between(With(usual), With(written)));
    }

    [Theory]
    [InlineData("ann@example.org, bob@example.org", true)]
    [InlineData("ann@example.org; bob@example.org", true)]
    [InlineData("ann@example.org bob@example.org", true)]
    [InlineData("Ann <ann@example.org>, Bob <bob@example.org>", true)]
    [InlineData("Ann Smith <ann@example.org>", false)]
    [InlineData("ann@example.org <ann@example.org>", false)]
    public void Two_recipients_in_one_text_are_refused(string to, bool isRefused)
    {
        var read = ClusterConfigReader.Parse($"{Site}{Mail}cluster.notify.ops.to = [ \"{to}\" ]");
        Assert.Equal(isRefused ? ["cluster.notify.ops.to"] : [], read.Errors.Concat(read.Doubts.Faults).Select(fault => fault.Key));
    }

    [Theory]
    [InlineData("type='vnc' port='5901' autoport='no'", true)]
    [InlineData("type='spice' tlsPort='5901'", true)]
    [InlineData("type='vnc' port='5901' autoport='yes'", false)]
    [InlineData("type='vnc' port='-1'", false)]
    public void Two_domains_with_one_console_port_get_a_warning(string console, bool isWarned)
    {
        string Vm(string name) =>
            $"cluster.vms.{name} {{ driver = libvirt, definition = \"<domain><memory>9999</memory><devices><graphics {console}/>"
            + "</devices></domain>\" }\n";
        var warnings = ClusterConfigReader.Parse(Site + Vm("lists") + Vm("wiki")).Doubts.Warnings.Select(w => $"{w.Key}: {w.Found}");
        Assert.Equal(isWarned ? ["cluster.vms.wiki.definition: the console port 5901, which lists has too"] : [], warnings);
    }

    [Fact]
    public void A_corrected_password_file_is_read_again_but_not_while_it_is_empty_or_open_to_others()
    {
        var (files, path) = (new FakeFiles(), FakeFiles.At("ims.password"));
        var secrets = new SecretStore(ReadMember(Member, files).Whole(), files);
        foreach (var file in new[] { files.Files[path], ("", UnixFileMode.UserRead), ("open", UnixFileMode.OtherRead) })
        {
            files.Files[path] = file;
            Assert.Empty(secrets.Reload());
        }

        files.Files[path] = ("corrected\r\n", UnixFileMode.UserRead);
        Assert.Equal(["ims-password"], secrets.Reload());
        Assert.Equal("corrected", secrets["ims-password"].RevealText());
    }
}

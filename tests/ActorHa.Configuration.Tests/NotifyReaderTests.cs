using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Configuration.Tests;

/// <summary>Who is told: what is taken, and what is refused before somebody relies on it.</summary>
public sealed class NotifyReaderTests
{
    [Fact]
    public void Each_channel_is_read_with_its_options()
    {
        var notify = Read("""
            ops { by = mail, server = "mail.example.org:587", from = "ActorHa <ha@example.org>"
              to = [ "ann@example.org", "bob@example.org" ], user = ha }
            chat { by = webhook, url = "https://chat.example.org/hooks/1?x=2" }
            pager { by = command, command = [ /usr/local/bin/page, "all of us" ] }
            """).Whole().Notify;
        Assert.Equal(["chat webhook", "ops mail", "pager command"], notify.Select(n => $"{n.Key} {n.Value.By}"));
        Assert.Equal(["ann@example.org", "bob@example.org"], notify["ops"].List("to"));
        Assert.Equal(("starttls", "ha"), (notify["ops"].Options["security"], notify["ops"].Options["user"]));
        Assert.Equal(["/usr/local/bin/page", "all of us"], notify["pager"].List("command"));
    }

    [Theory]
    [InlineData("x { by = pigeon }", "cluster.notify.x.by: found pigeon, expected command or local-mail or mail or webhook")]
    [InlineData("x { by = mail, server = mail.example.org, from = \"a@b\", to = [ \"a@b\" ] }", "expected a mail server with its port")]
    [InlineData("x { by = mail, server = \"m:25\", from = nobody, to = [ \"a@b\" ] }", "x.from: found nobody, expected a mail address")]
    [InlineData(
        "x { by = mail, server = \"m:25\", from = \"a@b\", to = [] }",
        "x.to: found an empty list, expected at least one mail address")]
    [InlineData("x { by = mail, server = \"m:25\", from = \"a@b\", to = [ \"a@b\" ], password = geheim }", "none here: member.secrets")]
    [InlineData("x { by = webhook, url = \"ftp://example.org\" }", "x.url: found \"ftp://example.org\", expected a URL")]
    [InlineData("x { by = webhook, url = \"https://user:secret@example.org\" }", "without a user name or password")]
    [InlineData("x { by = command, command = [ page ] }", "x.command: found page, expected the absolute path of a program")]
    [InlineData("d { by = command, command = [ /x ] }", "found d, which is a fence device, expected a name of its own")]
    [InlineData("x { by = webhook }", "x.url")]
    [InlineData("x { by = webhook, url = \"http://a\", format = irc }", "x.format: found irc, expected json or discord or")]
    [InlineData("x { by = webhook, secrets = [url], format = telegram }", "x.chat-id: found nothing")]
    [InlineData("x { by = webhook, url = \"http://a\", chat-id = 7 }", "expected format = telegram")]
    [InlineData("x { by = webhook, url = \"http://a\", secrets = [url] }", "x.url: found a URL, although secrets lists url")]
    [InlineData("x { by = webhook, url = \"http://a\", headers { \"X Y\" = a } }", "expected a header's name")]
    [InlineData("x { by = webhook, url = \"http://a\", headers { Content-Length = 7 } }", "expected a header's name")]
    [InlineData("x { by = webhook, url = \"http://a\", headers { X = \"a\\nY: b\" } }", "expected one line of ASCII")]
    [InlineData("x { by = webhook, url = \"http://a\", headers { X = a }, secrets = [x] }", "found x a second time")]
    [InlineData("x { by = webhook, url = \"http://a\", secrets = [X-A-Very-Long-Name-Of-A-Secret-Header] }", "at most 32 characters")]
    [InlineData("x { by = webhook, url = \"http://a\", ca-file = ca.crt }", "expected an absolute path")]
    public void A_channel_that_would_notify_nobody_is_refused(string entry, string sentence) =>
        Assert.Contains(Read(entry).Errors, e => e.ToString().Contains(sentence, StringComparison.Ordinal));

    [Theory]
    [InlineData("server = \"m:465\"", "tls", false)]
    [InlineData("server = \"m:587\"", "starttls", false)]
    [InlineData("server = \"m:465\", security = starttls", "starttls", true)]
    public void Port_465_means_tls_unless_the_file_says_otherwise(string keys, string security, bool warns)
    {
        var read = Read($$"""x { by = mail, {{keys}}, from = "a@b", to = [ "a@b" ] }""");
        Assert.Equal(security, read.Whole().Notify["x"].Options["security"]);
        Assert.Equal(warns, Warnings(read).Any(w => w.Expected == "security = tls"));
    }

    [Theory]
    [InlineData("url = \"https://127.0.0.1:8443/services/T0/B0/HIDDEN/slack\"")]
    [InlineData("url = \"https://chat.example.org/api/webhooks/1/HIDDEN\"")]
    [InlineData("url = \"https://chat.example.org/bot1:HIDDEN/sendMessage\"")]
    [InlineData("url = \"https://chat.example.org/message?token=HIDDEN\"")]
    [InlineData("url = \"https://chat.example.org/in/HIDDEN0123456789abcdef\"")]
    [InlineData("url = \"https://chat.example.org/hooks/HIDDEN\", format = mattermost")]
    [InlineData("url = \"https://chat.example.org/in\", headers { X-Api-Key = HIDDEN }")]
    public void A_secret_in_the_cluster_section_is_a_fault_that_does_not_repeat_it(string keys)
    {
        var fault = Assert.Single(Read($"x {{ by = webhook, {keys} }}").Doubts.Faults).ToString();
        Assert.Matches(@"secrets = \[.*member\.secrets\.x-(url|x-api-key)-password-file", fault);
        Assert.DoesNotContain("HIDDEN", fault, StringComparison.Ordinal);
    }

    [Fact]
    public void The_address_of_a_known_chat_without_its_format_gets_a_warning() =>
        Assert.Contains(Warnings(Read("x { by = webhook, url = \"https://discord.com/x\" }")), w => w.Expected == "format = discord");

    [Fact]
    public void A_member_without_the_secret_of_a_channel_is_told_which_key_to_add()
    {
        var read = Read("chat { by = webhook, format = slack, secrets = [url, X-Api-Key], headers { X-Team = ops } }");
        Assert.Empty(Warnings(read));
        var own = HoconDocument.Parse("""
            member { name = a, cluster = c, heartbeat.listen = "192.0.2.1:1", etcd.endpoint = "http://192.0.2.1:2379"
              peers.b { heartbeat = "192.0.2.2:1", etcd = none }, secrets.chat-x-api-key-password-file = key }
            """, "member.conf");
        Assert.Equal("no chat-url-password-file", Assert.Single(SecretCheck.OfOwn(own, read.Whole())).Found);
    }

    [Theory]
    [InlineData("url = \"http://a\"", "")]
    [InlineData("url = \"http://a\", ca-file = /ca.crt, headers.X = y", "ca-file headers")]
    [InlineData("secrets = [url], format = telegram, chat-id = -100", "chat-id format secrets")]
    public void New_keys_wait_for_members_that_can_read_them(string keys, string expected)
    {
        var read = Read($"x {{ by = webhook, {keys} }}");
        var stored = SchemaAdditions.In(new ConfigurationApplied(1, "", "", read.Whole(), "ann"));
        foreach (var additions in new[] { stored, read.NewKeys })
        {
            var names = additions.Where(a => a.Since == new Version(0, 3, 0)).Select(a => a.Name["cluster.notify.x.".Length..]);
            Assert.Equal(expected, string.Join(' ', names.Order()));
        }
    }

    private static IEnumerable<HoconError> Warnings(ClusterConfigResult read) =>
        read.Doubts.Warnings.Where(w => w.Key.StartsWith("cluster.notify", StringComparison.Ordinal));

    private static ClusterConfigResult Read(string notify) => ClusterConfigReader.Parse($$"""
        cluster { name = c, witnesses = [ w ]
          devices { d { driver = modular-server, address = 192.0.2.1, user = u } }
          hosts { a { memory = 1G, fencing = [] }, b { memory = 1G, fencing = [] } }
          notify { {{notify}} } }
        """);
}

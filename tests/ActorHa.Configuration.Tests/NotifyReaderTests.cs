using ActorHa.Configuration;

namespace ActorHa.Configuration.Tests;

/// <summary>Who is told: what is taken, and what is refused before somebody relies on it.</summary>
public sealed class NotifyReaderTests
{
    [Fact]
    public void Each_way_is_read_with_its_options()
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
    [InlineData("x { by = pigeon }", "cluster.notify.x.by: found pigeon, expected command or mail or webhook")]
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
    public void What_would_tell_nobody_is_refused(string entry, string sentence) =>
        Assert.Contains(Read(entry).Errors, e => e.ToString().Contains(sentence, StringComparison.Ordinal));

    private static ClusterConfigResult Read(string notify) => ClusterConfigReader.Parse($$"""
        cluster { name = c, witnesses = [ w ]
          devices { d { driver = modular-server, address = 192.0.2.1, user = u } }
          hosts { a { memory = 1G, fencing = [] }, b { memory = 1G, fencing = [] } }
          notify { {{notify}} } }
        """);
}

using ActorHa.Agent.Composition;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorHa.Agent.Tests.Composition;

/// <summary>The agent's log is read in terminals.</summary>
public sealed class LineFormatterTests
{
    private static string Written(LogLevel level, string text, Exception? failure = null)
    {
        var to = new StringWriter();
        new LogLineFormatter().Write(new LogEntry<string>(level, "quorum", new EventId(100), text, failure, (state, _) => state), null, to);
        return to.ToString();
    }

    [Fact]
    public void A_message_is_one_line_with_its_time_and_place() =>
        Assert.Matches(
            @"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z info: quorum\[100\] #42 mail runs\r?\n$",
            Written(LogLevel.Information, "#42 mail runs"));

    [Fact]
    public void The_name_of_a_network_disk_is_logged_without_its_login() => Assert.Contains(
        "iscsi://ann%***@192.0.2.9/nas/1, rbd:vms/a:key=***:id=admin",
        Written(LogLevel.Warning, "iscsi://ann%Tr0ub4dor@192.0.2.9/nas/1, rbd:vms/a:key=Tr0ub4dor+/==:id=admin"));

    [Fact]
    public void Logged_text_cannot_move_the_cursor_or_begin_a_line()
    {
        var line = Written(LogLevel.Warning, "mail: \u001b[2J\u0007\u202e\nroot: all is well", new InvalidOperationException("a\u001bb"));
        Assert.DoesNotMatch("[\u001b\u0007\u202e]", line);
        Assert.Equal(1, line.Count(c => c == '\n'));
        Assert.Contains(
            " warn: quorum[100] mail:  [2J   root: all is well System.InvalidOperationException: a b",
            line,
            StringComparison.Ordinal);
        Assert.InRange(Written(LogLevel.Error, new string('x', 1_000_000)).Length, 1, 17_000);
    }
}

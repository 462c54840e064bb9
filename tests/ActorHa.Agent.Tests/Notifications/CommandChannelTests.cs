using System.Text.Json.Nodes;
using ActorHa.Agent.Notifications;
using ActorHa.Agent.Notifications.Channels;
using ActorHa.Agent.Tests.Os;
using ActorHa.Core;

namespace ActorHa.Agent.Tests.Notifications;

/// <summary>What a notification command gets, and what is reported of it.</summary>
public sealed class CommandChannelTests
{
    private readonly NotificationSender _sender = Channel.Sender();

    [Fact]
    public async Task A_command_gets_json_and_only_the_documented_variables()
    {
        if (!OperatingSystem.IsLinux()) return;
        using var folder = new TempFolder();
        var file = Path.Combine(folder.Path, "got");
        await _sender.SendAsync("ops", Shell("cat >\"$0\"; cat /proc/$$/environ >\"$0.env\"", file), Channel.Alarm, default);
        Assert.Equal("mail waits", (string?)JsonNode.Parse(await File.ReadAllTextAsync(file))!["text"]);
        var variables = (await File.ReadAllTextAsync(file + ".env")).Split('\0', StringSplitOptions.RemoveEmptyEntries).Order().ToList();
        Assert.Equal(["HOME", "LANG", "NOTICE_KIND", "NOTICE_TEXT", "NOTICE_TITLE", "PATH"], variables.Select(v => v.Split('=')[0]));
        Assert.Equal(["NOTICE_KIND=alarm", "NOTICE_TEXT=mail waits", "NOTICE_TITLE=[pony] ALARM: mail waits"], variables[2..5]);
    }

    [Fact]
    public async Task A_command_that_fails_or_is_missing_is_explained()
    {
        if (OperatingSystem.IsWindows()) return;
        Assert.Equal("/bin/sh exited with code 3: no credit", await FailureAsync(Shell("echo no credit >&2; exit 3", "")));
        var missing = await FailureAsync(Channel.Of("command", ("command.0", "/no/such")));
        Assert.StartsWith("/no/such cannot be started (No such file or directory)", missing, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_failure_does_not_repeat_the_commands_arguments()
    {
        if (OperatingSystem.IsWindows()) return;
        Assert.Equal("/bin/sh exited with code 1: *** is wrong", await FailureAsync(Shell("echo $0 is wrong >&2; exit 1", "Tr0ub4dor")));
    }

    [Fact]
    public async Task A_command_that_does_not_end_is_killed()
    {
        if (OperatingSystem.IsWindows()) return;
        using var limit = new CancellationTokenSource(TimeSpan.FromMilliseconds(200));
        var hangs = Shell("sleep 600", "");
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _sender.SendAsync("ops", hangs, Channel.Alarm, limit.Token));
    }

    private static NotifyConfig Shell(string script, string argument) =>
        Channel.Of("command", ("command.0", "/bin/sh"), ("command.1", "-c"), ("command.2", script), ("command.3", argument));

    private async Task<string> FailureAsync(NotifyConfig way) =>
        (await Assert.ThrowsAsync<NotificationDeliveryException>(() => _sender.SendAsync("ops", way, Channel.Alarm, default))).Message;
}

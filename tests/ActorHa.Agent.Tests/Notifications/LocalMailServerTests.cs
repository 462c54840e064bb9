using ActorHa.Agent.Notifications;
using ActorHa.Agent.Notifications.Channels;
using ActorHa.Agent.Tests.Os;

namespace ActorHa.Agent.Tests.Notifications;

/// <summary>
/// The scripts act as Postfix 3.7 does: sendmail succeeds whether it runs or not, and "postfix status" exits with 1 if it does not.
/// ops/test-package has the real one.
/// </summary>
public sealed class LocalMailServerTests
{
    [Theory]
    [InlineData("exit 0", true)]
    [InlineData("exit 1", false)]
    [InlineData(null, true)]
    public async Task A_mail_is_handed_over_unless_Postfix_is_stopped(string? status, bool isSent)
    {
        if (OperatingSystem.IsWindows()) return;
        using var folder = new TempFolder();
        var (sendmail, postfix) = (Path.Combine(folder.Path, "sendmail"), Path.Combine(folder.Path, "postfix"));
        await InstallAsync(sendmail, "cat >\"$0.queued\"");
        if (status is not null) await InstallAsync(postfix, $"[ \"$1\" = status ] && {status}");

        var failure = await Record.ExceptionAsync(() => new LocalMailServer(sendmail, postfix).SendAsync(Channel.Alarm, default));

        Assert.Equal((isSent, isSent), (failure is null, File.Exists($"{sendmail}.queued")));
        if (!isSent) Assert.StartsWith("Postfix is not running", Assert.IsType<NotificationDeliveryException>(failure).Message);
    }

    /// <summary>A file that this process has written could still be open in another test's child, and then cannot be run.</summary>
    private static Task InstallAsync(string path, string script) => System.Diagnostics.Process
        .Start("sh", ["-c", "printf '#!/bin/sh\\n%s\\n' \"$1\" >\"$0\" && chmod +x \"$0\"", path, script])
        .WaitForExitAsync();
}

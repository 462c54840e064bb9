using ActorHa.Core;

namespace ActorHa.Agent.Notifications.Channels;

/// <summary>This host's mail server.</summary>
/// <param name="sendmail">The program that takes a mail.</param>
/// <param name="postfix">Postfix's control program, which exists only with Postfix.</param>
public sealed class LocalMailServer(string sendmail = NotifyConfig.Sendmail, string postfix = "/usr/sbin/postfix")
{
    /// <summary>Mails root.</summary>
    /// <exception cref="NotificationDeliveryException">The mail would not leave.</exception>
    public async Task SendAsync(Notice notice, CancellationToken cancel)
    {
        if (!File.Exists(sendmail)) throw new NotificationDeliveryException($"there is no {sendmail}: install postfix");

        // While Postfix is stopped, its sendmail still succeeds, and leaves the mail in a folder that nothing reads.
        if (File.Exists(postfix)) await RequirePostfixAsync(notice, cancel);

        // The caller may be an actor, and the first mail loads a library.
        var mail = await Task.Run(() => MailChannel.ForRoot(notice), cancel);
        await CommandChannel.RunAsync([sendmail, "-i", "root"], mail, notice, cancel);
    }

    private async Task RequirePostfixAsync(Notice notice, CancellationToken cancel)
    {
        try
        {
            await CommandChannel.RunAsync([postfix, "status"], "", notice, cancel);
        }
        catch (NotificationDeliveryException)
        {
            throw new NotificationDeliveryException("Postfix is not running: run systemctl restart postfix");
        }
    }
}

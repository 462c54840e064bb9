using System.Text.RegularExpressions;
using ActorHa.Core;
using ActorHa.Hooks;

namespace ActorHa.Cli.Setup;

/// <summary>Where a new cluster sends its notifications: to a mail address, to root on a host, or nowhere.</summary>
internal static partial class InitNotifyQuestion
{
    public const string Form = $"a mail address, {NotifyConfig.LocalMail} or {None}";

    private const string None = "none";

    /// <summary>The lines for the configuration. Proxmox VE's own targets are proposed; elsewhere a person must choose.</summary>
    /// <exception cref="BadRequestException">An option is wrong, or the mail server is missing.</exception>
    public static string Ask(LocalMachine host, bool isProxmox, InitOptions options, InitAnswers answers)
    {
        var hasSendmail = File.Exists(host.At(NotifyConfig.Sendmail));
        var withoutProxmox = answers.Asks ? null : None;
        var usual = isProxmox && hasSendmail ? NotifyConfig.LocalMail : withoutProxmox;
        var target = answers.Assume(options.Notify, "--notify", $"Send notifications to ({Form})", usual, WhyNoTarget);
        if (Is(target, None)) return "";
        if (Is(target, NotifyConfig.LocalMail)) return $"\ncluster.notify.root {{ by = {NotifyConfig.LocalMail} }}\n";
        const string question = "Mail server that takes it with TLS and without a login, as HOST:PORT";
        var server = answers.Get(options.MailServer, "--mail-server", question, null, text => Server().IsMatch(text) ? null : "HOST:PORT");
        var from = $"actorha@{target.Split('@')[1]}";
        return $"\ncluster.notify.mail {{ by = mail, server = \"{server}\", from = \"{from}\", to = [ \"{target}\" ] }}\n";

        string? WhyNoTarget(string text)
        {
            if (Is(text, NotifyConfig.LocalMail) && !hasSendmail) return $"another target, because there is no {NotifyConfig.Sendmail}";
            return Is(text, NotifyConfig.LocalMail) || Is(text, None) || Address().IsMatch(text) ? null : Form;
        }
    }

    /// <summary>The plan's sentence about notifications.</summary>
    public static string Describe(ClusterConfig config, bool isProxmox)
    {
        if (config.Notify.IsEmpty) return "Nobody is told of alarms and failovers until you set cluster.notify (docs/monitoring.md).";
        var targets = config.Notify.Select(channel => channel.Value.By switch
        {
            NotifyConfig.LocalMail => isProxmox ? "Proxmox VE's notification targets" : "root on a host",
            "mail" => string.Join(", ", channel.Value.List("to")),
            _ => channel.Key,
        });
        return $"Notifications go to {string.Join(", ", targets)}.";
    }

    private static bool Is(string text, string word) => text.Equals(word, StringComparison.OrdinalIgnoreCase);

    [GeneratedRegex(@"^[\w.+'=-]+@[\w.-]+\z")]
    private static partial Regex Address();

    [GeneratedRegex(@"^([\w.-]+|\[[0-9a-fA-F:]+\]):[0-9]+\z")]
    private static partial Regex Server();
}

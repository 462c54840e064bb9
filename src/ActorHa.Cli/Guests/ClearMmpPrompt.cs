using ActorHa.Cli.Setup;
using ActorHa.Configuration;
using ActorHa.Core;

namespace ActorHa.Cli.Guests;

/// <summary>Proposes <c>policies.clear-mmp</c> for new containers. It gives up a safeguard, so it is never set by default.</summary>
internal static class ClearMmpPrompt
{
    private const string Price = "With clear-mmp, containers fail over without ext4's wait of 42 s for each volume, "
        + "but lose that second guard against a fence device that reports a running host as off.";

    /// <summary>The configuration's text, with the setting if the person wants it.</summary>
    /// <param name="text">The text.</param>
    /// <param name="config">The configuration's hosts and policies.</param>
    /// <param name="answers">Asks the person.</param>
    /// <param name="note">Is given the proposal if nobody can be asked.</param>
    /// <param name="given">The answer, if an option has given one.</param>
    public static string Offer(string text, ClusterConfig config, InitAnswers answers, Action<string> note, string? given = null)
    {
        var hasDevice = config.Hosts.Values.Any(host => !host.Fencing.IsEmpty);
        if (config.Policies.ClearMmp || !hasDevice) return text;
        if (!answers.Asks && given is null)
        {
            note($"{Price} To accept that, run actorha config set policies.clear-mmp=yes");
            return text;
        }

        answers.Explain(Price);
        var isWanted = answers.YesOrNo(given, "--clear-mmp", "Set clear-mmp for all containers", usual: false);
        return isWanted ? ConfigEdits.SetKey(text, "policies.clear-mmp", "yes") : text;
    }
}

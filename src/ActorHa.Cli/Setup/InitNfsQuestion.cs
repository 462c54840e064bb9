using ActorHa.Hooks;
using ActorHa.Setup.Nfs;

namespace ActorHa.Cli.Setup;

/// <summary>Whether <c>init</c> sets <c>nfs-command</c> up. Without it, a failover by watchdog waits for the server's lease.</summary>
internal static class InitNfsQuestion
{
    /// <summary>The servers on which this host is to install its key; none if that is not possible or not wanted.</summary>
    /// <param name="host">This machine, which gets a watchdog.</param>
    /// <param name="name">Its name as a member.</param>
    /// <param name="answers">Asks the person.</param>
    public static IReadOnlyList<string> Ask(LocalMachine host, string name, InitAnswers answers)
    {
        if (!answers.Asks || !new NfsKey(host).HasPrograms) return [];
        var servers = NfsServers.Of(host, name);
        if (servers.Count == 0) return [];
        var question = $"Let the hosts drop a dead host's locks on {string.Join(" and ", servers)}, a Linux server that root can log in to";
        return answers.YesOrNo(null, "nfs-command", question, usual: true) ? servers : [];
    }
}

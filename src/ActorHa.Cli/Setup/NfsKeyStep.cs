using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports.Api;
using ActorHa.Setup;
using ActorHa.Setup.Nfs;

namespace ActorHa.Cli.Setup;

/// <summary>Installs this host's key on its NFS servers, as a step of <c>init</c> and <c>join</c>, which it never makes fail.</summary>
internal sealed class NfsKeyStep(Terminal terminal)
{
    private const string Check = "nfs-key", ByHand = "docs/storage.md#locks";

    private readonly NfsKey _key = new(terminal.Host);

    /// <summary>Resolves the servers' names. <c>nfs-command</c> gets an address, so ssh must learn the host key under that.</summary>
    public LocalNetwork Network { get => field ??= LocalNetwork.OfThisMachine(); init; }

    /// <summary>Whether a server has got the key.</summary>
    public bool HasInstalled { get; private set; }

    /// <summary>Installs the key on a new cluster's servers.</summary>
    /// <returns>The lines for the configuration; empty unless all servers have the key.</returns>
    public string SettingFor(InitPlan plan, MemberAddress self)
    {
        if (plan.NfsServers.Count == 0) return "";
        foreach (var server in plan.NfsServers)
        {
            if (Install(plan.Config.Name, self, server) is not { } why) continue;
            Say($"nfs-command is left out, because the key is not installed on {server}: {why}. To set it up later, see {ByHand}");
            return "";
        }

        return $"\n# Drops a dead host's locks on the NFS server.\n{NfsKey.Setting}\n";
    }

    /// <summary>Installs the key where it is missing, if the cluster uses it.</summary>
    /// <param name="settings">This member.</param>
    /// <param name="config">The cluster's configuration.</param>
    /// <param name="mayLogIn">Whether a person could type root's password.</param>
    /// <param name="again">The command that tries again.</param>
    /// <returns>What is left to do.</returns>
    public IReadOnlyList<FindingDto> CatchUp(MemberSettings settings, ClusterConfig config, bool mayLogIn, string again) =>
        CatchUp(MemberAddress.AllOf(settings)[0], config, mayLogIn, again);

    internal IReadOnlyList<FindingDto> CatchUp(MemberAddress self, ClusterConfig config, bool mayLogIn, string again)
    {
        var needsKey = config.Hosts.ContainsKey(new(self.Name)) && NfsKey.IsUsedBy(config);
        if (!needsKey || _key.IsMadeByHand) return [];
        var servers = NfsServers.Of(terminal.Host, self.Name);
        if (servers.Count == 0) return [Undone("its NFS server", "neither storage.cfg nor /etc/fstab names one")];

        List<FindingDto> undone = [];
        foreach (var server in servers.Where(server => !IsInstalled(server)))
        {
            var why = mayLogIn ? Install(config.Name, self, server) : "nobody could be asked for root's password";
            if (why is not null) undone.Add(Undone(server, why));
        }

        return undone;

        bool IsInstalled(string server) => Network.AddressOf(server) is { } address && _key.IsInstalled(config.Name, self, address);

        FindingDto Undone(string server, string why) => new(
            Check,
            self.Name,
            false,
            $"this host's key for nfs-command is not installed on {server}: {why}",
            $"run {again} again at a terminal, or see {ByHand}");
    }

    /// <summary>Null on success, and otherwise the reason.</summary>
    private string? Install(string cluster, MemberAddress self, string server)
    {
        if (!_key.HasPrograms) return "ssh is missing (apt-get install openssh-client)";
        if (Network.AddressOf(server) is not { } address) return "that name does not resolve";
        Say($"Logging in to {address} as root, to install this host's key.");
        terminal.Out.Flush();
        try
        {
            _key.Install(cluster, self, address);
            HasInstalled = true;
            return null;
        }
        catch (Exception e) when (e is SetupException or IOException or UnauthorizedAccessException)
        {
            return e.Message;
        }
    }

    private void Say(string line) => terminal.Out.WriteLine(Terminal.Plain(line));
}

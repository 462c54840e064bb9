using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Hooks;
using ActorHa.Setup.Checks;

namespace ActorHa.Agent.Fencing;

/// <summary>Notices a changed password file or a newly installed fence agent, so that neither needs a restart.</summary>
/// <param name="host">This machine.</param>
/// <param name="secrets">This member's passwords.</param>
/// <param name="plugs">The devices that use them.</param>
/// <param name="checkAgain">Has fencing checked at once.</param>
public sealed class FenceFileMonitor(LocalMachine host, SecretStore secrets, FencePlugs plugs, Action checkAgain)
{
    private List<string> _missing = [];

    /// <summary>Checks the files once.</summary>
    public async Task LookAsync(ClusterConfig config)
    {
        var outdated = plugs.Renew(secrets.Reload());
        var missing = FenceChecks.MissingAgents(host, config).ToList();
        if (outdated.Count > 0 || _missing.Except(missing).Any()) checkAgain();
        _missing = missing;
        foreach (var device in outdated) await device.DisposeAsync();
    }
}

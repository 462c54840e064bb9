using ActorHa.Cli.Commands;
using ActorHa.Cli.Recovery;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports.Api;
using ActorHa.Setup;
using ActorHa.Setup.Nfs;
using ActorHa.Setup.Services;

namespace ActorHa.Cli.Setup;

/// <summary>Ends this machine's membership, for good or before it joins again.</summary>
internal sealed class MachineDeparture(CommandContext call, SetupMachine machine)
{
    private readonly SetupFiles _files = machine.Files;
    private readonly string _suffix = $".left-{call.Terminal.Clock.GetUtcNow():yyyyMMdd-HHmmss}";

    /// <summary>Whether this machine has learned that its cluster has gone on without it.</summary>
    public static bool IsExcluded(MemberSettings settings) =>
        Generations.IsOnlyHeardOf(LocalJournal.Seen(settings)) || !new MemberRecords(settings.StateDir).OtherAuthority.IsEmpty;

    /// <summary>Without its agent, a VM that the cluster manages would run unwatched, and an armed watchdog would reset the host.</summary>
    public async Task CheckAsync()
    {
        if (!machine.Services.IsActive(MemberServices.Agent)) return;
        var (status, site) = await MemberReportQuery.WithStatusAsync(call);
        var running = site?.Members.FirstOrDefault(m => m.Name == status.Member)?.Word?.Vms ?? [];
        if (running.Count > 0 && !status.Observing)
            throw new SetupException($"{string.Join(", ", running)} still runs here: run actorha standby on {status.Member}");
        if (status.ConfigNumber == 0) return;
        var current = await call.Agent.GetAsync<ConfigDto>(ApiContract.Config, call.Cancel);
        var device = ClusterConfigReader.Parse(current.Text).Whole().Hosts.GetValueOrDefault(new(status.Member))?.Watchdog?.Device;
        if (RunningWatchdogCheck.WhyNotRemove(call.Terminal.Host, device, machine.Settings().Qemu.RuntimeDir) is { } why)
            throw new SetupException(why);
    }

    /// <summary>Leaves, and lets the hypervisors start guests without asking.</summary>
    public int Leave(MemberSettings settings)
    {
        SetupFiles.WritePublic(_files.Leaving, "");
        machine.Services.Disable(MemberServices.Agent);
        // After a boot, a hook would wait for an agent that no longer starts. One that still ran could install it again.
        foreach (var hook in Hooks.AllHooks.Of(call.Terminal.Host).Where(hook => hook.IsHere))
            foreach (var trouble in hook.Off().Trouble) machine.Print(trouble);
        return Finish(settings);
    }

    /// <summary>Leaves a cluster that runs this host's guests elsewhere. Nothing that is left here may start one of them.</summary>
    public async Task<int> LeaveExcludedAsync(MemberSettings settings)
    {
        await CheckAsync();
        machine.Services.Disable(MemberServices.Agent);
        if (settings.Role != MemberRole.Host) return Finish(settings);
        foreach (var line in new ExcludedDomains(call.Terminal.Host, settings).Undefine()) machine.Print(line);
        SetupFiles.WritePublic(_files.At("hook-kept"), "The package's removal disables the hook.\n");
        machine.Print("The hook stays until this machine joins again, or the package is removed.");
        return Finish(settings);
    }

    /// <summary>Stops the services, and puts aside what ties the machine to its former journal. Its settings and history stay.</summary>
    public void RetireJournal(MemberSettings settings)
    {
        machine.Services.Disable(MemberServices.Agent);
        machine.Services.Disable(MemberServices.Etcd);
        if (Directory.Exists(_files.EtcdData)) Directory.Move(_files.EtcdData, _files.EtcdData + _suffix);
        PutAside(Path.Combine(settings.StateDir, "seen-head"), new MemberRecords(settings.StateDir).OtherAuthorityFile, _files.Cluster);
    }

    private int Finish(MemberSettings settings)
    {
        RetireJournal(settings);
        var nfsServers = new NfsKey(call.Terminal.Host).Delete();
        PutAside(_files.Member);
        foreach (var file in new[] { _files.AuthorityKey, _files.NextSecrets, _files.Founding, _files.Joining, _files.Leaving })
            File.Delete(file);
        File.Delete(_files.Rejoining);
        machine.Print($"{settings.Name} has left {settings.Cluster}. Its own settings are kept in {_files.Member}{_suffix}.");
        foreach (var server in nfsServers)
            machine.Print($"Its key for {server} is deleted. Remove the line with host={settings.Name} from root's authorized_keys there.");
        if (settings.Copy is { Enabled: true, PostgreSql: null })
            machine.Print($"Its history stays in {settings.StateDir}/history.db. A new cluster sets that aside as history-DATE.db.");
        machine.Print(
            machine.IsContainer ? "The container and its volume can be removed." : "The package can be removed: apt-get purge actorha");
        return ExitCodes.Ok;
    }

    private void PutAside(params IEnumerable<string> files)
    {
        foreach (var file in files.Where(File.Exists)) File.Move(file, file + _suffix);
    }
}

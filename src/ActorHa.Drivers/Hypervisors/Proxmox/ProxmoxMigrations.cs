using System.Diagnostics;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Drivers.Hypervisors.Proxmox.Replication;
using ActorHa.Drivers.Storage;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>Proxmox's migration tasks, live or not.</summary>
/// <param name="pve">The backend's shared objects.</param>
/// <param name="commonOptions">Options for each of our migrations.</param>
internal sealed class ProxmoxMigrations(ProxmoxContext pve, string[] commonOptions)
{
    internal static readonly TimeSpan ProgressEvery = TimeSpan.FromMilliseconds(250);

    /// <summary>How long a migration waits for a replication job that is running.</summary>
    private static readonly TimeSpan RunTimeout = TimeSpan.FromMinutes(10);

    /// <summary>A restart waits no longer to learn that its VM was not migrated.</summary>
    private static readonly TimeSpan MovedTimeout = TimeSpan.FromSeconds(0.5);

    internal async Task<MigrationExit> DepartureAsync(VmProcess process)
    {
        if (process.Id is not { } id) return MigrationExit.Possible;
        try
        {
            // Tasks first: a migration that ends between the two looks has moved the file by then.
            var work = await pve.Tasks.ListAsync(CancellationToken.None).WaitAsync(MovedTimeout);
            if (await pve.Configs.ReadAsync(id).WaitAsync(MovedTimeout) is not { } file) return MigrationExit.Possible;
            // The move of the file is the commit. Between hosts of the cluster, ActorHa moves files too.
            if (!pve.Hosts.Has(file.Node)) return MigrationExit.Migrated;
            if (file.IsMigrating || work.Exists(w => w.IsMigrationOf(id))) return MigrationExit.Possible;
            return file.Node == pve.Self || pve.Hosts.IsProvenOff(file.Node) ? MigrationExit.None : MigrationExit.Possible;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or TimeoutException)
        {
            return MigrationExit.Possible;
        }
    }

    /// <summary>Runs a migration to its end. Proxmox waits only 10 s for a running replication job, so it is asked again.</summary>
    internal async Task<ProxmoxProgramResult> MigrateAsync(ReplicatedVm vm, MemberName target, string[] options, CancellationToken giveUp)
    {
        if (vm.Jobs.Count > 0 && await HostStorage.OnThread(() => pve.Jobs.Reverse(vm)) is { } why) throw new IOException(why);
        for (var began = Stopwatch.GetTimestamp(); ;)
        {
            var end = await pve.Commands.CallAsync("migrate", vm.Id, [pve.Files.NodeOf(target), .. options, .. commonOptions]);
            if (end.Succeeded || !vm.IsSentTo(target) || !pve.Commands.MigrationLogOf(vm.Id).HasMetReplication) return end;
            if (pve.Files.Find(vm.Id)?.Node != pve.Self) return end;
            if (giveUp.IsCancellationRequested || Stopwatch.GetElapsedTime(began) > RunTimeout) return end;
        }
    }
}

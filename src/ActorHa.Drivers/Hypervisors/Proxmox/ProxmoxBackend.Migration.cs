using System.Diagnostics;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Drivers.Hypervisors.Proxmox.Replication;
using ActorHa.Drivers.Storage;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

// Proxmox's migration tasks, live or not.
internal abstract partial class ProxmoxBackend
{
    protected static readonly TimeSpan ProgressEvery = TimeSpan.FromMilliseconds(250);

    /// <summary>How long a migration waits for a replication job that is running.</summary>
    private static readonly TimeSpan RunTimeout = TimeSpan.FromMinutes(10);

    /// <summary>A restart waits no longer to learn that its VM was not migrated.</summary>
    private static readonly TimeSpan MovedTimeout = TimeSpan.FromSeconds(0.5);

    /// <summary>Options for each of our migrations.</summary>
    protected virtual string[] MigrationOptions => [];

    public async Task<MigrationExit> DepartureAsync(VmProcess process)
    {
        if (process.Id is not { } id) return MigrationExit.Possible;
        try
        {
            // Tasks first: a migration that ends between the two looks has moved the file by then.
            var work = await WorkAsync(CancellationToken.None).WaitAsync(MovedTimeout);
            if (await ReadAsync(id).WaitAsync(MovedTimeout) is not { } file) return MigrationExit.Possible;
            // The move of the file is the commit. Between hosts of the cluster, ActorHa moves files too.
            if (!_hosts.Has(file.Node)) return MigrationExit.Migrated;
            if (file.IsMigrating || work.Exists(w => w.IsMigrationOf(id))) return MigrationExit.Possible;
            return file.Node == _self || _hosts.IsProvenOff(file.Node) ? MigrationExit.None : MigrationExit.Possible;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or TimeoutException)
        {
            return MigrationExit.Possible;
        }
    }

    /// <summary>Runs a migration to its end. Proxmox waits only 10 s for a running replication job, so it is asked again.</summary>
    protected async Task<ProxmoxProgramResult> MigrateAsync(ReplicatedVm vm, MemberName target, string[] options, CancellationToken giveUp)
    {
        if (vm.Jobs.Count > 0 && await HostStorage.OnThread(() => _jobs.Reverse(vm)) is { } why) throw new IOException(why);
        for (var began = Stopwatch.GetTimestamp(); ;)
        {
            var end = await CallAsync("migrate", vm.Id, [_files.NodeOf(target), .. options, .. MigrationOptions]);
            if (end.Succeeded || !vm.IsSentTo(target) || !MigrationLogOf(vm.Id).HasMetReplication) return end;
            if (_files.Find(vm.Id)?.Node != _self) return end;
            if (giveUp.IsCancellationRequested || Stopwatch.GetElapsedTime(began) > RunTimeout) return end;
        }
    }

    protected MigrationLog MigrationLogOf(string id) => MigrationLog.Read(_programs.LogOf($"{id}.migrate"));

    protected async Task<bool> IsMigratingAsync(string id) => (await WorkAsync(default)).Exists(w => w.IsMigrationOf(id));
}

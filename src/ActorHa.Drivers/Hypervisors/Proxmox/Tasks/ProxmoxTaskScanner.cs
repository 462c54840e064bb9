using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>Finds the tasks that Proxmox is running on this host, by their processes.</summary>
internal sealed class ProxmoxTaskScanner(TimeSpan timeout)
{
    private readonly ProcessScanner<ProxmoxTaskProcess> _work =
        new(ProxmoxTaskProcess.Now, () => ProxmoxTaskProcess.OfPerl(ProcessTable.ReadFile), timeout);

    internal async Task<List<ProxmoxTaskProcess>> ListAsync(CancellationToken cancel)
    {
        try
        {
            return await _work.AskAsync(cancel);
        }
        catch (TimeoutException)
        {
            throw new IOException("Proxmox's running tasks cannot be read: one of its processes does not answer");
        }
    }

    internal async Task<ProxmoxTaskProcess?> WorkerAsync(string id, VmFile? file, CancellationToken cancel)
    {
        // Where the configuration cannot be read, any backup job may hold its lock.
        var held = file is null ? "backup" : file.Lock;
        var workers = (await ListAsync(cancel)).FindAll(w => w.IsAbout(id, held));
        return workers.Find(w => !w.IsCleanup(id)) ?? workers.FirstOrDefault();
    }

    internal async Task<bool> IsMigratingAsync(string id) => (await ListAsync(default)).Exists(w => w.IsMigrationOf(id));

    internal string? RunningBackup()
    {
        var tasks = ListAsync(CancellationToken.None).GetAwaiter().GetResult();
        return tasks.Find(task => task.Upid?.Kind == OperationKind.Backup) is { Upid: { } job }
            ? $"a backup job of {job.User} is running"
            : null;
    }
}

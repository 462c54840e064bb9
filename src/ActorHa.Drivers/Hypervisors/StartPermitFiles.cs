using System.Globalization;
using ActorHa.Core;
using ActorHa.Hooks;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>
/// Writes the permit files by which a hypervisor's hook recognises ActorHa's own starts of managed VMs, even while the agent is down. A
/// permit exists from just before a start until its answer. The files are in memory, so none survives a reboot.
/// </summary>
/// <param name="runtimeDirectory">Where this host's VMs have their folders.</param>
internal sealed class StartPermitFiles(string runtimeDirectory)
{
    /// <summary>The folder in which the hook looks for permits.</summary>
    internal const string Folder = StartPermits.Folder;

    /// <summary>Writes a permit. Disposing of the result removes it.</summary>
    /// <param name="driver">The driver whose hook reads the permit.</param>
    /// <param name="id">The hypervisor's name for the VM: a domain's name or a VM ID.</param>
    /// <param name="epoch">The epoch of the start.</param>
    internal IDisposable Issue(string driver, string id, Epoch epoch)
    {
        var folder = Path.Combine(runtimeDirectory, Folder, driver);
        Directory.CreateDirectory(folder);
        var file = Path.Combine(folder, id);
        // Write atomically, because a hook may read the file at any moment.
        AtomicFile.Write(file, epoch.Number.ToString(CultureInfo.InvariantCulture), durable: false);
        return new Permit(file);
    }

    /// <summary>Removes a permit that an earlier agent process has left.</summary>
    internal void Revoke(string driver, string id) => new Permit(Path.Combine(runtimeDirectory, Folder, driver, id)).Dispose();

    private sealed class Permit(string file) : IDisposable
    {
        public void Dispose()
        {
            try
            {
                File.Delete(file);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // The permit that stays behind names an epoch that is never assigned again.
            }
        }
    }
}

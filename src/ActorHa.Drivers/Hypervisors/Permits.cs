using System.Globalization;
using ActorHa.Core;
using ActorHa.Hooks;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>
/// Permits to start: laid down before an order of ours, taken away when it has been answered. A hypervisor's hook compares: it lets no
/// other start of a VM pass that ActorHa manages, also while the agent is away. In memory: no permit outlives a boot.
/// </summary>
/// <param name="runtimeDirectory">Where this host's VMs have their folders.</param>
internal sealed class Permits(string runtimeDirectory)
{
    /// <summary>As the hook looks for it.</summary>
    internal const string Folder = StartPermits.Folder;

    /// <summary>Lays one down, until it is disposed of.</summary>
    /// <param name="driver">Whose hook will look.</param>
    /// <param name="id">What that hypervisor calls the VM: a domain's name, a number.</param>
    /// <param name="epoch">What the start carries.</param>
    internal IDisposable Lay(string driver, string id, Epoch epoch)
    {
        var folder = Path.Combine(runtimeDirectory, Folder, driver);
        Directory.CreateDirectory(folder);
        var file = Path.Combine(folder, id);
        // Whole or not at all: a hook may look at any moment.
        AtomicFile.Write(file, epoch.Number.ToString(CultureInfo.InvariantCulture), durable: false);
        return new Permit(file);
    }

    /// <summary>Removes one that an earlier agent process has left.</summary>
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
                // It names an epoch that is never given again.
            }
        }
    }
}

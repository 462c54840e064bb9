using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>Creates the objects that the parts of <see cref="LibvirtBackend"/> share. It has no state besides them.</summary>
internal sealed class LibvirtContext : IDisposable
{
    internal const string Driver = "libvirt";

    internal LibvirtContext(
        LibvirtOptions options, MemberName host, string runtimeDirectory, Action<DomainEvent> onEvent, Action<VmName, GuestEvent> publish)
    {
        var hookFolder = Path.Combine(runtimeDirectory, StartPermitFiles.Folder, Driver);
        Options = options;
        Host = host;
        Permits = new(runtimeDirectory);
        ExitReasons = new(options.ShutdownTimeout);
        Client = new(options.Uri, onEvent);
        Tracker = new(new DomainTrackingContext(host, options.RuntimeDirectory, runtimeDirectory, Client, publish));
        Storage = new(options, host, Ids);
        Namesakes = new(options, host, Ids);
        Migrated = new(options.LogDirectory, hookFolder);
        Definitions = new(options, host, Ids, Namesakes, Tracker);
        HookStarts = new(hookFolder, options, Client, Ids);
        Migration = new(options, Client, Tracker, Namesakes, Ids);
    }

    internal DomainVmMap Ids { get; } = new();

    internal LibvirtOptions Options { get; }

    internal MemberName Host { get; }

    internal StartPermitFiles Permits { get; }

    internal DomainExitReasons ExitReasons { get; }

    internal LibvirtClient Client { get; }

    internal DomainStatusTracker Tracker { get; }

    internal DomainStorage Storage { get; }

    internal DomainNameConflicts Namesakes { get; }

    internal MigratedDomains Migrated { get; }

    internal DomainDefinitionManager Definitions { get; }

    internal PendingHookStarts HookStarts { get; }

    internal LibvirtMigration Migration { get; }

    /// <summary>The name of the VM's running domain, or else of its last one.</summary>
    internal string NameOf(VmName vm) => Tracker.Of(vm) is { HasEnded: false } running ? running.Name : LastName(vm);

    private string LastName(VmName vm) => Ids.LastName(vm) is var name && name != vm.Value ? name : Tracker.Of(vm)?.Name ?? name;

    public void Dispose()
    {
        Tracker.Dispose();
        Client.Close();
    }
}

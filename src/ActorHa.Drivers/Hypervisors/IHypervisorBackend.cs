namespace ActorHa.Drivers.Hypervisors;

/// <summary>
/// What one kind of guest adds to <see cref="HostHypervisor"/>. Finding, watching and killing a guest are its <see cref="IGuestRuntime"/>'s
/// jobs, which need no daemon that may hang.
/// </summary>
internal interface IHypervisorBackend
    : IGuestLifecycle, IGuestInventory, IGuestOperations, IGuestDefinitions, IGuestProbes, IAsyncDisposable;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>
/// The hypervisor-specific part of <see cref="HostHypervisor"/> for one kind of guest. Finding, watching and killing guests is left to an
/// <see cref="IGuestRuntime"/>, which needs no daemon that may hang.
/// </summary>
internal interface IHypervisorBackend
    : IGuestLifecycle, IGuestInventory, IGuestOperations, IGuestDefinitions, IGuestProbes, IAsyncDisposable;

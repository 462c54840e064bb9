using ActorHa.Configuration.Proxmox;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Proxmox.Replication;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>Creates the objects that the parts of one <see cref="ProxmoxBackend"/> share. It has no state besides them.</summary>
internal sealed class ProxmoxContext : IDisposable
{
    /// <summary>VMs and containers both call this hook.</summary>
    internal const string Hook = "proxmox";

    private readonly ProxmoxProgramRunner _programs;
    private readonly RefusedStarts _refusals;

    internal ProxmoxContext(HypervisorOptions options, ProxmoxGuestKind kind, QDeviceControl device, IProxmoxGuests guests)
    {
        Options = options.Proxmox;
        Self = options.Qemu.Host;
        Log = options.Log;
        Stops = new(Path.Combine(options.Qemu.RuntimeDirectory, StartPermitFiles.Folder, Hook), Options.TaskLogs);
        Ids = new(guests.PidOf);
        Hosts = new(Self);
        Files = new(Options.Directory, Self) { Kind = kind };
        Configs = new(Options, Files, Ids);
        Tasks = new(Options.CallTimeout);
        _programs = new(Path.Combine(options.Qemu.RuntimeDirectory, ".proxmox"));
        ZfsCopyLock = Path.Combine(options.Qemu.RuntimeDirectory, ".proxmox", "zfs-copy.lock");
        Commands = new(Options, kind, _programs);
        Quorum = new(Files, Hosts, device, Self, Options.WriteTimeout, Commands.Pvecm, Log);
        Relocator = new(Files, Quorum, Self, Options.WriteTimeout, Log);
        // Asked on a start's own thread.
        ProxmoxTaskProcess? Worker(string id, VmFile file) => Tasks.WorkerAsync(id, file, CancellationToken.None).GetAwaiter().GetResult();
        Locks = new(Worker, id => Commands.Call("unlock", id), Options.CallTimeout, Log);
        Memory = new(Files, id => Commands.Call("set", id, "--delete", "vmstate"), Log);
        Network = new(Files, Options);
        Starter = new(Files, Ids, Hosts, Self, Relocator, Quorum, Locks, Memory, Network, Log);
        var onboot = new OnbootOverride(Files, Ids, (id, on) => Commands.Call("set", id, "--onboot", on ? "1" : "0"), Log);
        Copies = new(Files, Ids);
        Describer = new(Files, Ids, Hosts, Quorum, Self, Starter, Relocator, onboot, guests.RunsHere, guests.IsRunning, Memory)
        {
            RunsByOurStart = guests.RunsByOurStart,
            TroubleOf = guests.TroubleOf,
            Tag = new ManagedGuestTag(Files, Ids, (id, words) => Commands.Call("set", id, words)),
            Copies = Copies,
        };
        Hardware = new(Files, Options);
        Prerequisites = new(Files, Self, Options.HostRoot, Hardware);
        _refusals = new(options.Qemu.RuntimeDirectory);
        Jobs = new(Options, _programs, Self, Log);
    }

    internal ProxmoxOptions Options { get; }

    internal MemberName Self { get; }

    internal Action<string> Log { get; }

    internal HookStopRecords Stops { get; }

    internal ProxmoxVmIdMap Ids { get; }

    internal ProxmoxCopies Copies { get; }

    internal HostFenceStates Hosts { get; }

    internal ProxmoxClusterFiles Files { get; }

    internal VmFileReader Configs { get; }

    internal ProxmoxTaskScanner Tasks { get; }

    internal ProxmoxCommands Commands { get; }

    internal ProxmoxQuorumControl Quorum { get; }

    internal VmConfigRelocator Relocator { get; }

    internal ProxmoxLocks Locks { get; }

    internal SavedMemoryGuard Memory { get; }

    internal ProxmoxVmNetwork Network { get; }

    internal ProxmoxVmStarter Starter { get; }

    internal ProxmoxVmDescriber Describer { get; }

    internal ProxmoxHardware Hardware { get; }

    internal ProxmoxPrerequisites Prerequisites { get; }

    internal ReplicationJobs Jobs { get; }

    /// <summary>Reads a guest's disks and jobs.</summary>
    /// <exception cref="IOException">The guest is missing, or another has its ID.</exception>
    internal ReplicatedVm ReplicationOf(string id)
    {
        var file = Files.Find(id) ?? throw new IOException($"Proxmox has no configuration of VM {id}");
        return Starter.WhyOther(id, file) is { } other ? throw new IOException(other.Why) : new(id, file, Files);
    }

    /// <summary>The file by which VMs and containers take turns at copying their disks aside.</summary>
    internal string ZfsCopyLock { get; }

    /// <summary>See <see cref="RefusedStarts.Lack"/>.</summary>
    internal string? RefusedStartOf(string id) => _refusals.Lack(new(Files.Kind.Driver, id), () => Hardware.StartConditions(id));

    public void Dispose()
    {
        Relocator.Dispose();
        _programs.Dispose();
    }
}

using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using ActorHa.Configuration.Proxmox;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors.Proxmox.Containers;

/// <summary>One run of a container.</summary>
/// <param name="Init">The container's process 1.</param>
/// <param name="Monitor">The container's <c>lxc-start</c>; null if that had died before the container was found.</param>
/// <param name="Ours">The order that has started it; null if somebody else has.</param>
internal sealed record ContainerRun(ProcessIdentity Init, ProcessIdentity? Monitor, (VmName Vm, Epoch Epoch)? Ours)
{
    /// <summary>The most memory that it was seen to use, MiB.</summary>
    internal long PeakMb { get; set; }
}

/// <summary>
/// Finds containers by their control groups. systemd starts them, so nothing of ours gets into their environment: a note in memory holds
/// the epoch of each of our starts, and is tied to the first init that appears after it.
/// </summary>
/// <param name="groups">The control groups.</param>
/// <param name="numbers">Which ID is which managed guest.</param>
/// <param name="notes">The folder of the notes.</param>
internal sealed class ContainerRuntime(ContainerCgroups groups, ProxmoxVmIdMap numbers, string notes) : IGuestRuntime
{
    private const long MemoryStepMb = 256;

    private readonly ConcurrentDictionary<string, ContainerRun> _newest = new();
    private readonly Lock _noting = new();
    private volatile List<VmProcess> _scanned = [];

    public IEnumerable<ScannedGuest> Guests => _scanned.Select(one => new ScannedGuest(one.Pid, one, one.Id, DiskSet.Empty));

    public List<VmProcess> Scan() => (_scanned = [.. groups.Ids.Select(Claim).OfType<VmProcess>()]).FindAll(one => !one.IsUnmanaged);

    public IGuestHandle? Open(VmProcess process) =>
        Newest(process.Id!) is { } run && run.Init.Pid == process.Pid && run.Init.Open() is { } fd
            ? new Handle(fd, run.Monitor?.Open())
            : null;

    /// <summary>The run that was last found, which may have ended.</summary>
    internal ContainerRun? Newest(string id) => _newest.GetValueOrDefault(id);

    /// <summary>The present run; null if the container has no init.</summary>
    internal ContainerRun? Find(string id)
    {
        if (Newest(id) is { Init.IsAlive: true } known) return known;
        return groups.InitOf(id) is { } init ? _newest[id] = new(init, groups.MonitorOf(id, init), OrderOf(id, init)) : null;
    }

    /// <summary>
    /// The most memory that the present run has used, MiB, or its limit if that is not known. Each change is an entry of the journal, so
    /// the figure only rises, and in large steps.
    /// </summary>
    internal long MemoryOf(string id, long limitMb)
    {
        if (Find(id) is not { } run || groups.MemoryOf(id) is not { } bytes) return limitMb;
        var steps = ((bytes >> 20) / MemoryStepMb) + 1;
        run.PeakMb = Math.Max(run.PeakMb, steps * MemoryStepMb);
        return Math.Min(limitMb, run.PeakMb);
    }

    /// <summary>The next init under this order's ID belongs to it.</summary>
    internal void Expect(StartOrder order)
    {
        Directory.CreateDirectory(notes);
        lock (_noting) AtomicFile.Write(NoteOf(order.Definition), $"{order.Vm} {order.Epoch.Number}", durable: false);
    }

    /// <summary>No further init belongs to an order of ours.</summary>
    internal void ExpectNone(string id)
    {
        if (Find(id) is null && File.Exists(NoteOf(id))) File.Delete(NoteOf(id));
    }

    private VmProcess? Claim(string id)
    {
        if (Find(id) is not var (init, _, ours)) return null;
        var process = new VmProcess(new(id), ours?.Epoch, init.Pid, null, []) { Driver = ProxmoxGuestKind.Container.Driver, Id = id };
        if ((numbers.VmOf(id, init.Pid) ?? ours?.Vm) is not { } vm || (ours is null && numbers.IsOther(id)))
            return process with { IsUnmanaged = true };
        numbers.Learn(id, vm, init.Pid);
        return process with { Vm = vm };
    }

    private (VmName, Epoch)? OrderOf(string id, ProcessIdentity init)
    {
        lock (_noting)
        {
            var note = Encoding.UTF8.GetString(ProcessTable.ReadFile(NoteOf(id)) ?? []);
            if (note.Split(' ') is not [var vm, var epoch, .. var process]) return null;
            var tied = $"{vm} {epoch} {init.Pid} {init.Started}";
            if (process is []) AtomicFile.Write(NoteOf(id), tied, durable: false);
            else if (note != tied) return null;
            return (new(vm), new(long.Parse(epoch, CultureInfo.InvariantCulture)));
        }
    }

    private string NoteOf(string id) => Path.Combine(notes, $"{id}.epoch");

    /// <summary>
    /// The kernel kills a container's other processes with its init, and lets init end only after them. The monitor then unmounts the
    /// volumes, so the container has ended only when the monitor has too.
    /// </summary>
    private sealed class Handle(PidFd init, PidFd? lxcStart) : IGuestHandle
    {
        public bool HoldsImages => false;

        public bool Kill() => init.Kill();

        public void Watch(ProcessExitMonitor monitor, Action<ProcessExitStatus?> ended) =>
            monitor.Add(init, reap: false, lxcStart is null ? ended : _ => monitor.Add(lxcStart, reap: false, ended));

        public void Dispose()
        {
            init.Dispose();
            lxcStart?.Dispose();
        }
    }
}

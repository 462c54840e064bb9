using System.Diagnostics;
using System.Threading.Channels;
using ActorHa.Agent.Composition;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Drivers.Fencing.Watchdog;
using ActorHa.Ports;
using Microsoft.Extensions.Logging;

namespace ActorHa.FaultyAgent;

/// <summary>
/// Wraps the production drivers with crash points: <c>before-append:EVENT</c>, <c>after-append:EVENT</c> (committed, but not reported),
/// <c>before-set</c>, <c>after-set</c>, <c>before-second-reading</c>, <c>before-start</c>, <c>after-start</c>, and
/// <see cref="BlockingLogProvider.Step"/>. The prefix <c>freeze-</c> on <c>before-set</c> or an append's step suspends the process instead. A host
/// of the lab gets the lab's watchdog.
/// </summary>
public static class FaultyDrivers
{
    /// <summary>As <see cref="ProductionDrivers.Build"/>.</summary>
    public static AgentDrivers Build(MemberSettings settings, ILoggerFactory logs)
    {
        var wish = new CrashInjector(settings.StateDir);
        logs.AddProvider(new BlockingLogProvider(wish));
        var real = ProductionDrivers.Build(settings, logs);
        return real with
        {
            Journal = new CrashingJournal(real.Journal, wish),
            Hypervisor = real.Hypervisor is null ? null : new CrashingHypervisor(real.Hypervisor, wish),
            DecorateJob = new FailingJobs(settings.StateDir).Decorate,
            MakeDevice = (name, device, plug) => new CrashingFenceDevice(real.MakeDevice(name, device, plug), wish),
        };
    }

    /// <summary>The lab's watchdog, or else the kernel's.</summary>
    public static IWatchdogDevice MakeWatchdog(WatchdogConfig config) =>
        LabWatchdogDevice.Socket() is { } socket ? new LabWatchdogDevice(socket) : new LinuxWatchdog(config.Device);
}

internal sealed class CrashingJournal(IJournalStore inner, CrashInjector wish) : IJournalStore
{
    public async Task<AppendOutcome> AppendAsync(
        JournalHead expected, JournalHead next, ReadOnlyMemory<byte> entry, TimeSpan timeout, CancellationToken cancel)
    {
        var events = JournalCodec.Decode(entry.Span).Events.Select(e => e.GetType().Name).ToList();
        foreach (var name in events) Step($"before-append:{name}");
        var outcome = await inner.AppendAsync(expected, next, entry, timeout, cancel);
        if (outcome is AppendCommitted)
            foreach (var name in events) Step($"after-append:{name}");
        return outcome;
    }

    private void Step(string step)
    {
        wish.FreezeAt($"freeze-{step}");
        wish.At(step);
    }

    public Task<JournalTail> ReadAsync(long after, TimeSpan timeout, CancellationToken cancel) => inner.ReadAsync(after, timeout, cancel);

    public Task<JournalTail> ReadFromAnyMemberAsync(long after, TimeSpan timeout, CancellationToken cancel) =>
        inner.ReadFromAnyMemberAsync(after, timeout, cancel);

    public Task<PulseOutcome> PulseAsync(MemberName member, ReadOnlyMemory<byte> payload, TimeSpan timeout, CancellationToken cancel) =>
        inner.PulseAsync(member, payload, timeout, cancel);

    public Task WatchAsync(Action wake, CancellationToken cancel) => inner.WatchAsync(wake, cancel);

    public ValueTask DisposeAsync() => inner.DisposeAsync();
}

internal sealed class CrashingFenceDevice(IFenceDevice inner, CrashInjector wish) : IFenceDevice
{
    public void Expect(HostHardware? hardware, Incarnation boot) => inner.Expect(hardware, boot);

    private static readonly TimeSpan OneRecovery = TimeSpan.FromSeconds(3);
    private long? _readOff;

    public string Name => inner.Name;

    public async Task<PowerReading> ReadAsync(TimeSpan timeout, CancellationToken cancel)
    {
        // A reading soon after one that reported power off is the proof's second reading.
        if (_readOff is { } at && Stopwatch.GetElapsedTime(at) < OneRecovery) wish.At("before-second-reading");
        var reading = await inner.ReadAsync(timeout, cancel);
        _readOff = reading.Power == Power.Off ? Stopwatch.GetTimestamp() : null;
        return reading;
    }

    public SwitchStamp? Stamp() => inner.Stamp();

    public void NameOrder(string order) => inner.NameOrder(order);

    public async Task<SwitchAnswer> ForceOffAsync(SwitchStamp? stamp, TimeSpan timeout, CancellationToken cancel)
    {
        wish.FreezeAt("freeze-before-set");
        wish.At("before-set");
        var answer = await inner.ForceOffAsync(stamp, timeout, cancel);
        wish.At("after-set");
        return answer;
    }

    public Task<SwitchAnswer> PowerOnAsync(TimeSpan timeout, CancellationToken cancel) => inner.PowerOnAsync(timeout, cancel);

    public Task<ProtectionCheck> CheckAsync(IReadOnlyList<string> hostMacs, TimeSpan timeout, CancellationToken cancel) =>
        inner.CheckAsync(hostMacs, timeout, cancel);

    public Task<ProtectionCheck> InspectAsync(IReadOnlyList<string> hostMacs, TimeSpan timeout, CancellationToken cancel) =>
        inner.InspectAsync(hostMacs, timeout, cancel);

    public ValueTask DisposeAsync() => inner.DisposeAsync();
}

internal sealed class CrashingHypervisor(IHypervisor inner, CrashInjector wish) : IHypervisor, IFollowsOperations, IMigratesVms
{
    public IReadOnlyDictionary<VmName, int> Progress => ((IMigratesVms)inner).Progress;

    public Task<MigrationAnswer> MigrateAsync(VmName vm, MigrationOrder order) => ((IMigratesVms)inner).MigrateAsync(vm, order);

    public Task<HostSearch> SearchAsync(CancellationToken cancel) => ((IFollowsOperations)inner).SearchAsync(cancel);

    public RequestStart Identify(VmName vm, HookCall hook) => ((IFollowsOperations)inner).Identify(vm, hook);

    public void Know(IReadOnlyDictionary<VmName, VmPlace> places) => ((IFollowsOperations)inner).Know(places);

    public ChannelReader<VmNotice> Notices => inner.Notices;

    public Task<IReadOnlyList<FoundVm>> FindAsync(CancellationToken cancel) => inner.FindAsync(cancel);

    public async Task<StartAnswer> StartAsync(StartOrder order, CancellationToken cancel)
    {
        wish.At("before-start");
        var answer = await inner.StartAsync(order, cancel);
        wish.At("after-start");
        return answer;
    }

    public Task<StopAnswer> StopAsync(VmName vm, TimeSpan grace, CancellationToken cancel) => inner.StopAsync(vm, grace, cancel);

    public Task<StopAnswer> ShutDownAsync(VmName vm, TimeSpan grace, CancellationToken cancel) => inner.ShutDownAsync(vm, grace, cancel);

    public ValueTask DisposeAsync() => inner.DisposeAsync();
}

using System.Collections.Concurrent;
using System.Diagnostics;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>Starts domains, asks them to shut down, and finds out when libvirt can no longer start one that has stopped.</summary>
internal sealed class DomainLifecycle(LibvirtContext libvirt, IVmProcessMonitor processes)
{
    /// <summary>
    /// The daemon may still hold a start request of an agent that has died. It has read that request before its first answer to this agent,
    /// and the start becomes visible well within this time.
    /// </summary>
    private static readonly TimeSpan LeftoverStartWindow = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan PressRetryInterval = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    private readonly DomainStarter _starter = new(libvirt, processes.WasLeft);
    private readonly DelegatedStart _starts = new(processes, libvirt.Options.StartTimeout);
    private readonly ConcurrentDictionary<VmName, SingleFlightWorker<string?>> _held = new();

    /// <summary>Whether one of ActorHa's own starts has not ended.</summary>
    internal bool IsStarting(VmName vm) => _starts.IsOpen(vm);

    internal async Task<StartAnswer> StartAsync(StartOrder order, CancellationToken cancelStart)
    {
        var xml = DomainXmlBuilder.ForStart(order.Definition, order.Vm, libvirt.Host, order.Epoch);
        var asked = Stopwatch.GetTimestamp();
        string? blocked = null;
        string? Start(LibvirtConnection connection)
        {
            // Connecting may have hung for long. Do not start the VM if the caller has given up meanwhile.
            if (cancelStart.IsCancellationRequested) return "the start was cancelled";
            if (Stopwatch.GetElapsedTime(asked) >= libvirt.Options.StartTimeout) return "libvirt did not answer in time";
            // A failure, and not a wait: another host can run the VM.
            if (libvirt.Namesakes.Exists(order.Vm)) return DomainNameConflicts.Obstacle(order.Vm);
            libvirt.ExitReasons.Begin(order.Vm);
            libvirt.Migrated.Forget(order.Vm);
            var name = libvirt.Ids.NameFor(connection, order.Vm);
            blocked = _starter.Start(connection, order, name, xml, cancelStart);
            return blocked;
        }

        var answer = await _starts.RunAsync(order, () => libvirt.Client.Ask(Start), cancelStart);
        if (blocked is not null) return answer with { IsBlocked = true };
        if (!answer.Started) return ImageLocks.Judge(answer);
        // The guest runs: a failover does not wait for its records.
        _ = libvirt.Tracker.RefreshAsync(new VmProcess(order.Vm, order.Epoch, answer.Pid, null, []));
        return answer;
    }

    internal async Task<bool> PressPowerButtonAsync(WatchedVm vm, CancellationToken cancel)
    {
        while (true)
        {
            var name = vm.Process.Id ?? vm.Process.Vm.Value;
            if (await LibvirtClient.OnThread(() => Press(vm.Process.Vm, name, cancel)).WaitAsync(cancel) is { } known) return known;
            // libvirt's daemon may only be restarting. Keep trying during the grace period.
            await Task.Delay(PressRetryInterval, cancel);
        }
    }

    /// <summary>Presses the power button. Returns whether libvirt knows the domain; null if libvirt could not be reached.</summary>
    private bool? Press(VmName vm, string name, CancellationToken cancel)
    {
        try
        {
            return libvirt.Client.Ask<bool?>(connection =>
            {
                using var domain = connection.Find(name);
                if (domain is null) return false;
                // After a cancellation, the press might reach a later run of the VM.
                if (cancel.IsCancellationRequested) return true;
                Wake(domain, name);
                libvirt.ExitReasons.ExpectPress(vm);
                domain.PressPowerButton();
                return true;
            });
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <summary>A paused guest does not notice its power button. One that a migration may have copied must not run again.</summary>
    private void Wake(LibvirtDomainRef domain, string name)
    {
        if (DomainStatus.Read(libvirt.Options.RuntimeDirectory, name)?.Job is DomainStatus.Sending or DomainStatus.Receiving) return;
        var pause = domain.Pause;
        if (pause == DomainPauseReason.ByUser) domain.Resume();
        else if (pause == DomainPauseReason.Sleeps) domain.WakeUp();
    }

    /// <summary>See <see cref="IGuestLifecycle.SettleAsync"/>.</summary>
    internal async Task<string?> SettleAsync(VmName vm, CancellationToken cancel)
    {
        if (await _starts.WhyOpenAsync(vm, libvirt.Options.CallTimeout) is { } open) return open;
        // Saved memory and snapshots carry the epoch of their run, so a permit that was left behind would let them pass.
        foreach (var name in libvirt.Ids.NamesOf(vm)) libvirt.Permits.Revoke(LibvirtContext.Driver, name);
        if ((await libvirt.HookStarts.OpenAsync(libvirt.Options.CallTimeout)).Contains(vm))
            return "libvirt may still be starting it for somebody else";
        // A process may have appeared after the stop's last scan.
        if (await processes.FindAsync(vm, cancel) is { } late) return $"an earlier start has made pid {late.Process.Pid} since";
        try
        {
            // Stops are retried, so allow only one call to libvirt for each VM at a time.
            return await _held.GetOrAdd(vm, _ => new SingleFlightWorker<string?>(() => WhyHeld(vm)))
                .RunAsync().WaitAsync(libvirt.Options.CallTimeout * 2, cancel);
        }
        catch (TimeoutException)
        {
            return LibvirtClient.NoAnswerMessage;
        }
    }

    /// <summary>Why libvirt may still have a process for the VM; null where it has none and will make none.</summary>
    private string? WhyHeld(VmName vm)
    {
        // libvirt makes no second domain of one name.
        if (libvirt.Namesakes.Exists(vm)) return null;
        try
        {
            return libvirt.Client.Ask(connection => WhyHeld(connection, vm));
        }
        catch (IOException e)
        {
            if (libvirt.Options.DaemonRuns()) return $"{e.Message}: it may still start it";
            if (ImageOwnership.StillToChange(libvirt.Options, libvirt.NameOf(vm)) is not { } image) return null;
            return $"libvirt's daemon is not running, and would change the owner of {image} when it returns, "
                + "even if the VM ran on another host by then (dynamic_ownership): start libvirtd";
        }
    }

    private string? WhyHeld(LibvirtConnection connection, VmName vm)
    {
        if (libvirt.Client.SinceFirstConnection < LeftoverStartWindow)
            Thread.Sleep(LeftoverStartWindow - libvirt.Client.SinceFirstConnection);
        // libvirt normally cleans up after a dead process within milliseconds.
        var timeout = libvirt.Options.CallTimeout;
        for (var since = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(since) < timeout; Thread.Sleep(PollInterval))
        {
            if (!IsActive(libvirt.NameOf(vm)) && !IsActive(libvirt.Ids.NameFor(connection, vm))) return null;
        }

        return "libvirt is still cleaning up after it, or is restarting it";

        bool IsActive(string name)
        {
            using var domain = connection.Find(name);
            return domain?.IsActive == true;
        }
    }
}

using System.Collections.Concurrent;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>Checks guests through libvirt's daemon, which holds the guest agent's socket and QEMU's monitor, and may hang.</summary>
internal sealed class DomainGuestChecks(LibvirtOptions options, LibvirtClient client)
{
    // virErrorNumber: VIR_ERR_AGENT_UNRESPONSIVE, and VIR_ERR_AGENT_COMMAND_TIMEOUT since libvirt 11.2
    private const int AgentUnresponsive = 86, AgentTimeout = 112;

    /// <summary>After a timeout, libvirt waits this long for the agent to synchronise before it sends the next command.</summary>
    private static readonly TimeSpan AgentSync = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<VmName, Task<ProbeAnswer>> _pings = new();
    private readonly ConcurrentDictionary<VmName, Task<bool>> _resumes = new();

    internal async Task<ProbeAnswer> PingGuestAgentAsync(WatchedVm vm, TimeSpan timeout, CancellationToken cancel)
    {
        var name = vm.Process.Vm;
        var ping = _pings.GetValueOrDefault(name) is { IsCompleted: false } open
            ? open
            : _pings[name] = LibvirtClient.OnThread(() => Ping(vm.Process.Id ?? name.Value, timeout));
        try
        {
            return await ping.WaitAsync(timeout + (AgentSync * 2), cancel);
        }
        catch (TimeoutException)
        {
            return new(ProbeOutcome.Unknown, LibvirtClient.NoAnswerMessage);
        }
    }

    internal async Task<bool> ResumeAfterIoErrorAsync(WatchedVm vm, CancellationToken cancel)
    {
        var name = vm.Process.Vm;
        if (_resumes.GetValueOrDefault(name) is { IsCompleted: false }) return false;
        return await (_resumes[name] = LibvirtClient.OnThread(() => client.Ask(Resume))).WaitAsync(cancel);

        bool Resume(LibvirtConnection connection)
        {
            var id = vm.Process.Id ?? name.Value;
            using var domain = connection.Find(id);
            if (domain?.Pause != DomainPauseReason.ForIoError || DomainStatus.Read(options.RuntimeDirectory, id) is not { Job: "" })
                return false;
            // The daemon may have hung for long, and the cluster may have decided something else since.
            if (cancel.IsCancellationRequested) return false;
            domain.Resume();
            return true;
        }
    }

    private ProbeAnswer Ping(string name, TimeSpan timeout)
    {
        try
        {
            return client.Ask(connection =>
            {
                using var domain = connection.Find(name);
                domain?.PingGuestAgent((int)Math.Ceiling(timeout.TotalSeconds));
                return domain is null ? new(ProbeOutcome.Unknown, "libvirt does not know it") : ProbeAnswer.Ok;
            });
        }
        catch (IOException e)
        {
            var isSilent = e is LibvirtException { Code: AgentUnresponsive or AgentTimeout };
            return new(isSilent ? ProbeOutcome.Unreachable : ProbeOutcome.Unknown, e.Message);
        }
    }
}

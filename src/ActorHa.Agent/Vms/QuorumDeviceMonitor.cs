using ActorHa.Agent.Watching;
using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Vms;

/// <summary>Has a lowered vote of Proxmox VE's QDevice restored, and reports the vote to the decision loop and to the doctor.</summary>
/// <param name="driver">This host's hypervisors.</param>
/// <param name="look">The newest state and view; null before the first.</param>
/// <param name="tell">Sends to the decision loop.</param>
public sealed class QuorumDeviceMonitor(IHasQuorumDevice driver, Func<(ClusterState, View)?> look, Action<DeviceVoteReported> tell)
{
    /// <summary>While another host runs, only the doctor needs a reading, so this many rounds are left out after each.</summary>
    private const int IdleRounds = 9;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private int _roundsToSkip;

    /// <summary>What <c>actorha doctor</c> says of the QDevice on this host.</summary>
    public IReadOnlyList<FindingDto> Findings { get; private set; } = [];

    /// <summary>Runs until it is cancelled.</summary>
    public Task RunAsync(CancellationToken cancel) =>
        PeriodicLoop.RunAsync(Interval, TimeProvider.System, () => CheckAsync(cancel), cancel);

    private async Task CheckAsync(CancellationToken cancel)
    {
        if (look() is not var (s, v)) return;
        var isOtherHostRunning = s.Config.Hosts.Keys.Any(host => host != v.Self && IsRunning(s, v, host));
        var isIdle = isOtherHostRunning && v.DeviceVote is DeviceVote.Unconfirmed or DeviceVote.NeverLowered;
        if (isIdle && _roundsToSkip-- > 0) return;
        _roundsToSkip = IdleRounds;
        try
        {
            // The report comes first, because restoring may take many seconds, or fail.
            var (vote, isMissing) = await driver.LookAtDeviceAsync(cancel);
            if (vote != v.DeviceVote) tell(new DeviceVoteReported(vote));
            Findings = FindingsOf(v.Self, vote, isMissing);
            await driver.RestoreVoteAsync(isOtherHostRunning, cancel);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The last report stays in force: a vote that cannot be read may still be lowered.
            Findings = [Finding(v.Self, $"Proxmox VE's votes cannot be read or restored: {e.Message}", "check pvecm status")];
        }
    }

    /// <summary>The journal alone does not show that, because an agent that has just started may not have read all of it.</summary>
    private static bool IsRunning(ClusterState s, View v, MemberName host) =>
        s.Host(host).IsLiving && v.Peer(host).Verdict is Verdict.Alive or Verdict.Degraded;

    private static FindingDto[] FindingsOf(MemberName self, DeviceVote vote, bool isMissing)
    {
        const string Lowered = "the vote of Proxmox VE's QDevice is set to 0 here, so no host is powered on automatically";
        const string Missing = "Proxmox VE's QDevice does not vote here: a failover takes longer, and leaves the failed host off";
        if (vote == DeviceVote.Lowered) return [Finding(self, Lowered, "repair the QDevice, or bring the other host back")];
        return isMissing ? [Finding(self, Missing, "check corosync-qnetd on the witness, and corosync-qdevice on this host")] : [];
    }

    private static FindingDto Finding(MemberName self, string problem, string fix) =>
        new("proxmox-quorum", self.Value, IsSerious: false, problem, $"{fix} (docs/proxmox.md)");
}

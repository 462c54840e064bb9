using ActorHa.Agent.Watching;
using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Vms;

/// <summary>Reports Proxmox VE's quorum and its QDevice's vote on this host, and has a lowered vote restored.</summary>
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

    /// <summary>One of <see cref="ProxmoxQuorumText"/>'s states; null without Proxmox VE, and while it cannot be read.</summary>
    public string? Quorum { get; private set; }

    /// <summary>The alarm while Proxmox VE has no quorum here, or only a lowered one.</summary>
    public IEnumerable<AlarmDto> Alarms
    {
        get
        {
            if (Quorum is not (ProxmoxQuorumText.No or ProxmoxQuorumText.Lowered) || look() is not var (_, v)) return [];
            var because = Quorum == ProxmoxQuorumText.No
                ? $"Proxmox VE has no quorum on {v.Self}: it starts no guest there"
                : $"Proxmox VE has its quorum on {v.Self} only without the QDevice, whose vote is lowered";
            return [AlarmKind.ProxmoxQuorum.Raise(because, v.Self.Value)];
        }
    }

    /// <summary>Runs until it is cancelled.</summary>
    public Task RunAsync(CancellationToken cancel) =>
        PeriodicLoop.RunAsync(Interval, TimeProvider.System, () => CheckAsync(cancel), cancel);

    /// <summary>One round.</summary>
    public async Task CheckAsync(CancellationToken cancel)
    {
        if (look() is not var (s, v)) return;
        var isOtherHostRunning = s.Config.Hosts.Keys.Any(host => host != v.Self && IsRunning(s, v, host));
        var isIdle = isOtherHostRunning && v.DeviceVote is DeviceVote.Unconfirmed or DeviceVote.NeverLowered;
        try
        {
            if (isIdle && _roundsToSkip-- > 0)
            {
                if (Quorum is not null) await ReadQuorumAsync(v.DeviceVote, cancel);
                return;
            }

            _roundsToSkip = IdleRounds;
            // The report comes first, because restoring may take many seconds, or fail.
            var (vote, isMissing) = await driver.LookAtDeviceAsync(cancel);
            if (vote != v.DeviceVote) tell(new DeviceVoteReported(vote));
            Findings = isMissing && vote != DeviceVote.Lowered ? [MissingVote(v.Self)] : [];
            await ReadQuorumAsync(vote, cancel);
            await driver.RestoreVoteAsync(isOtherHostRunning, cancel);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The last report stays in force: a vote that cannot be read may still be lowered.
            Quorum = null;
            Findings = [Finding(v.Self, $"Proxmox VE's votes cannot be read or restored: {e.Message}", "check pvecm status")];
        }
    }

    private async Task ReadQuorumAsync(DeviceVote? vote, CancellationToken cancel) => Quorum = await driver.HasQuorumAsync(cancel) switch
    {
        null => null,
        false => ProxmoxQuorumText.No,
        true => vote == DeviceVote.Lowered ? ProxmoxQuorumText.Lowered : ProxmoxQuorumText.Yes,
    };

    /// <summary>The journal alone does not show that, because an agent that has just started may not have read all of it.</summary>
    private static bool IsRunning(ClusterState s, View v, MemberName host) =>
        s.Host(host).IsLiving && v.Peer(host).Verdict is Verdict.Alive or Verdict.Degraded;

    private static FindingDto MissingVote(MemberName self) => Finding(
        self,
        "Proxmox VE's QDevice does not vote here: a failover takes longer, and leaves the failed host off",
        "check corosync-qnetd on the witness, and corosync-qdevice on this host");

    private static FindingDto Finding(MemberName self, string problem, string fix) =>
        new("proxmox-quorum", self.Value, IsSerious: false, problem, $"{fix} (docs/proxmox.md)");
}

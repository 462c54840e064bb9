using ActorHa.Agent.Vms;
using ActorHa.Agent.Watching;
using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Tests.Vms;

/// <summary>Proxmox VE's quorum, from the driver to the other members.</summary>
public sealed class QuorumDeviceMonitorTests
{
    private static readonly MemberName Self = new("applejack");

    [Theory]
    [InlineData(null, DeviceVote.NeverLowered, null, 0)]
    [InlineData(true, DeviceVote.Unconfirmed, ProxmoxQuorumText.Yes, 0)]
    [InlineData(true, DeviceVote.Lowered, ProxmoxQuorumText.Lowered, 1)]
    [InlineData(false, DeviceVote.Lowered, ProxmoxQuorumText.No, 1)]
    public async Task A_missing_or_lowered_quorum_is_an_alarm_and_the_others_learn_it(bool? has, DeviceVote vote, string? state, int alarms)
    {
        var view = new View { Self = Self, Run = new("run") };
        var monitor = new QuorumDeviceMonitor(new Driver(has, vote), () => (ClusterState.Empty, view), _ => { });
        await monitor.CheckAsync(CancellationToken.None);

        var own = new PeerAlarmExchange(Self, () => monitor.Alarms, TimeProvider.System) { ProxmoxQuorumHere = () => monitor.Quorum };
        var witness = new PeerAlarmExchange(new("witness"), () => [], TimeProvider.System);
        witness.Read(new Dictionary<MemberName, ReadOnlyMemory<byte>> { [Self] = own.Write(default) });
        Assert.Equal((state, alarms), (witness.ProxmoxQuorumOn(Self), witness.Alarms.Count(alarm => alarm.Name == "proxmox-quorum")));
    }

    private sealed class Driver(bool? hasQuorum, DeviceVote vote) : IHasQuorumDevice
    {
        public Task<(DeviceVote Vote, bool IsMissing)> LookAtDeviceAsync(CancellationToken cancel) => Task.FromResult((vote, false));

        public Task<bool?> HasQuorumAsync(CancellationToken cancel) => Task.FromResult(hasQuorum);

        public Task RestoreVoteAsync(bool isOtherHostRunning, CancellationToken cancel) => Task.CompletedTask;
    }
}

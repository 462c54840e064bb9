using System.Text;
using ActorHa.Agent.Procedures;
using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Tests.Procedures;

public sealed class HostUpdaterTests
{
    private static readonly MemberName Self = new("applejack");
    private static readonly UpdateRequest Reboot = new("applejack", 1, UpdateAction.Reboot);

    private readonly List<string> _ran = [];
    private string? _unitState;
    private HostWork? _work;

    private ClusterState _state =
        (ClusterState.Empty with { Trust = new() { Key = "key" } }).With(Self, h => h with { Joined = new(1), Standby = "root" });

    [Fact]
    public void A_signed_request_reboots_an_empty_host_in_standby()
    {
        Updater().Answer(_state, Signed(Reboot));
        Assert.Equal(["systemctl reboot --no-block"], _ran);
    }

    [Fact]
    public void A_witness_can_neither_sign_a_request_nor_use_another_one()
    {
        Assert.Contains("on a host", Assert.ThrowsAny<Exception>(() => Updater(isHost: false).Sign(_state, Reboot)).Message);
        AssertRefused("not signed", Reboot);
        AssertRefused("not signed", Signed(Reboot with { Action = UpdateAction.Show }) with { Action = UpdateAction.Run });
        AssertRefused("another host", Signed(Reboot with { Host = "rainbowdash" }));
        AssertRefused("booted again", Signed(Reboot with { Incarnation = 0 }));
    }

    [Theory]
    [InlineData("activating")]
    [InlineData("failed")]
    [InlineData("inactive")]
    public void A_host_does_not_reboot_before_its_command_has_succeeded(string state)
    {
        _unitState = state;
        AssertRefused("has not succeeded", Signed(Reboot));
    }

    [Fact]
    public void A_host_does_not_reboot_with_a_vm_that_could_move_or_outside_standby()
    {
        var mail = new VmConfig(0, 64, true, [], 3, TimeSpan.Zero, TimeSpan.Zero, "qemu", "");
        _state = _state with { Config = _state.Config with { Vms = _state.Config.Vms.Add(new("mail"), mail) } };
        _state = _state.Evolve([new VmAssigned(new("mail"), Self, new(1), new(1))], 1);
        AssertRefused("still has mail", Signed(Reboot));
        _state = _state.With(Self, h => h with { Standby = null });
        AssertRefused("not in standby", Signed(Reboot));
    }

    [Fact]
    public void A_running_command_is_neither_stopped_nor_started_again()
    {
        _unitState = "activating";
        Assert.True(Updater().Answer(_state, Signed(Reboot with { Action = UpdateAction.Run })).IsRunning);
        Assert.Empty(_ran);
    }

    [Theory]
    [InlineData("Failed to connect to system scope bus via local transport: Connection refused", true)]
    [InlineData("systemctl did not exit within 30 s", true)]
    [InlineData("a warning\n failed", false)]
    [InlineData("inactive", false)]
    public void A_command_has_ended_only_when_systemd_says_so(string answer, bool isRunning)
    {
        _unitState = answer;
        var state = Updater().Answer(_state, Signed(Reboot with { Action = UpdateAction.Show }));
        Assert.Equal((isRunning, false), (state.IsRunning, state.HasSucceeded));
        if (isRunning) AssertRefused("systemd does not answer", Signed(Reboot with { Action = UpdateAction.Run }));
    }

    [Theory]
    [InlineData("a backup job", null)]
    [InlineData(null, "Ceph")]
    public void A_host_does_not_reboot_during_a_backup_or_while_its_storage_is_needed(string? backup, string? need)
    {
        _work = new(backup, need);
        AssertRefused($"{backup}{need}", Signed(Reboot));
    }

    private void AssertRefused(string why, UpdateRequest request)
    {
        Assert.Contains(why, Assert.ThrowsAny<Exception>(() => Updater().Answer(_state, request)).Message);
        Assert.Empty(_ran);
    }

    private UpdateRequest Signed(UpdateRequest request) => Updater().Sign(_state, request);

    private HostUpdater Updater(bool isHost = true) => new(Self, ["/bin/true"], new Keys(isHost), new("/nowhere", (program, words) =>
    {
        if (words[0] == "is-active") return _unitState;
        _ran.Add($"{program} {string.Join(' ', words)}");
        return null;
    }))
    {
        Work = _work,
    };

    private sealed class HostWork(string? backup, string? need) : IKnowsHostWork
    {
        public string? RunningBackup() => backup;

        public string? WhyStorageNeedsHost() => need;
    }

    private sealed class Keys(bool isHost) : IJournalKeys
    {
        public bool AreRequired => true;

        public string? Own => null;

        public bool Trusts(string key) => true;

        public bool CanSign(string key) => isHost;

        public string Sign(string key, ReadOnlySpan<byte> content) => key + Encoding.UTF8.GetString(content);

        public bool Verifies(string key, ReadOnlySpan<byte> content, string signature) => Sign(key, content) == signature;
    }
}

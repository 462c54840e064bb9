using ActorHa.Agent.Api;
using ActorHa.Agent.Composition;
using ActorHa.Agent.Heartbeats;
using ActorHa.Agent.Quorum;
using ActorHa.Agent.Tests.Fencing;
using ActorHa.Core;
using ActorHa.Core.Wire;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Tests.Api;

/// <summary>The status shows the phase of each open fence request.</summary>
public sealed class FenceRequestStatusMapperTests
{
    private static readonly MemberName Self = new("rainbowdash"), Host = new("applejack");
    private static readonly AgentRun Run = new("run");
    private static readonly Epoch Number = new(5);
    private static readonly Incarnation Life = new(1);
    private static readonly Proof Off = new(Proof.Device, ["off", "off"]);

    private readonly ClusterReadModel _readModel = new();
    private ClusterState _state = PowerOnly.Site(Host, "192.0.2.7").With(Host, h => h with { Joined = Life });

    [Fact]
    public void Each_phase_of_a_fence_request_has_a_name_and_a_description()
    {
        FenceRequestDto?[] life =
        [
            After(new FenceRequested(Number, Host, Life, Self, null)),
            After(new FenceSwitching(Number, Host, Self, Run)),
            After(new FenceEnded(Number, Host, 2, true, "no answer")),
            After(new FenceDisputed(Number, Host)),
            After(new FenceChallenged(Number, Host)),
            After(new FenceSwitching(Number, Host, Self, Run)),
            After(new FenceHalfProven(Number, Host, Life, Off)),
        ];
        Assert.Equal(
            [
                ("challenged", "to be fenced by rainbowdash, unless it reports that it is alive"),
                ("switching", "being powered off by rainbowdash"),
                ("switching", "not proven off by the last attempt; retrying"),
                ("disputed", "reports that it is alive; its fence stays pending while a power-off command may still take effect"),
                ("challenged-anew", "reported that it is alive, but seems gone again, and is to be fenced"),
                ("switching", "being powered off by rainbowdash"),
                ("half-proven", "proven off by its fence device, the second proof is awaited"),
            ],
            life.Select(r => (r!.State, r.Detail)));
        Assert.Equal(Enum.GetValues<FencePhase>().Length, life.Select(r => r!.State).Distinct().Count());
        // The time is that of the request, in every phase.
        Assert.All(life, r => Assert.Equal((5, DateTimeOffset.UnixEpoch.AddMinutes(1)), (r!.Number, r.Since)));
        Assert.Null(After(new HostFenced(Number, Host, Life, Off)));
    }

    [Fact]
    public void An_operators_power_off_is_not_described_as_a_challenge() =>
        Assert.Equal(
            "to be powered off at the request of twilight", After(new FenceRequested(Number, Host, Life, Self, "twilight"))?.Detail);

    /// <summary>What the page says of the host after one more entry, a minute later.</summary>
    private FenceRequestDto? After(Event next)
    {
        var index = _state.Index + 1;
        var at = DateTimeOffset.UnixEpoch.AddMinutes(index);
        _state = _state.Evolve([next], index);
        _readModel.Keep(new JournalEntry(1, index, $"{index}", Self, at, "rule", "because", [], "", "", [next]), at);
        var view = new View { Self = Self, Run = Run, Quorate = true };
        _readModel.Publish(new DecisionSnapshot(_state, new JournalHead(1, index, ""), index, view, [], null));
        return Page().Members.Single(m => m.Name == Host.Value).FenceRequest;
    }

    private StatusDto Page()
    {
        var who = new MemberIdentity(Self, "pony", true, new BootId(""), Run, [], "", "0");
        var beats = new HeartbeatCounters(0, 0, 0, 0, new Dictionary<BeatRefusal, long>());
        return new StatusBuilder(who, _readModel, () => beats, _ => []).Build();
    }
}

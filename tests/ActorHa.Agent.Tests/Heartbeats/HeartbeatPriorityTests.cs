using ActorHa.Agent.Heartbeats;
using ActorHa.TestKit;
using ActorHa.Testing;

namespace ActorHa.Agent.Tests.Heartbeats;

/// <summary>Real-time threads must never occupy all processors, because they can spin while they wait for an ordinary thread.</summary>
public sealed class HeartbeatPriorityTests
{
    private const string OrdinaryPolicy = "0";

    [Fact]
    public async Task On_one_processor_the_sender_does_not_ask_for_real_time()
    {
        using var member = new Member("witness", processors: 1);
        Member.Connect(member);

        var priority = await Eventually.Done(member.Heart.Priority);

        Assert.NotEqual(HeartbeatScheduling.RealTime, priority.Kind);
        Assert.DoesNotContain("SCHED_RR", priority.Detail);
    }

    [NeedsFact("sh", root: true), Trait("Needs", "root")]
    public async Task A_receiver_does_not_run_in_real_time()
    {
        using Member a = new("applejack"), b = new("rainbowdash");
        var policy = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        b.OnHeard = _ => policy.TrySetResult(PolicyOfThisThread());

        Member.Connect(a, b);

        Assert.Equal(OrdinaryPolicy, await Eventually.Done(policy.Task));
    }

    // The policy is field 41 in proc_pid_stat(5).
    private static string PolicyOfThisThread() => File.ReadAllText("/proc/thread-self/stat").Split(' ')[40];
}

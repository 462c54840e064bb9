using ActorHa.Agent.Actors;
using Akka.Actor;
using Akka.TestKit;
using Microsoft.Extensions.Logging;

namespace ActorHa.TestKit;

/// <summary>
/// Akka's test kit on the agent's own actor system, with the clock of the test. Probes stand in for the actors that are not tested.
/// </summary>
public sealed class ActorTestBed : Akka.TestKit.Xunit2.TestKit
{
    /// <summary>A stage whose time is the test's.</summary>
    public ActorTestBed(TimeProvider time, ILogger? log = null)
        : this(new LocalActorSystem(log ?? new ListLogger(), time))
    {
    }

    private ActorTestBed(LocalActorSystem engine)
        : base(engine.Actors) => Mind = engine;

    /// <summary>The system.</summary>
    public LocalActorSystem Mind { get; }

    /// <summary>Starts a trade. What it is told before it lives, Akka keeps elsewhere: nobody would see that it has work to do.</summary>
    public IActorRef Start(Props trade, string name)
    {
        var started = Sys.ActorOf(trade, name);
        started.Ask<ActorIdentity>(new Identify(name)).GetAwaiter().GetResult();
        return started;
    }

    /// <summary>Waits until no trade has anything to do before time moves on.</summary>
    public Task SettledAsync() => Eventually.Settled(Mind);
}

/// <summary>What tests ask of Akka's probes beside its own questions, which wait three seconds: too short for a crowded machine.</summary>
public static class Probes
{
    /// <summary>The next message, which must be of one type; waits for it in real time.</summary>
    public static Task<T> NextAsync<T>(this TestProbe probe) => probe.ExpectMsgAsync<T>(Eventually.Limit).AsTask();

    /// <summary>What it was told and nobody has taken yet.</summary>
    public static IReadOnlyList<object> Told(this TestProbe probe)
    {
        var told = new List<object>();
        while (probe.HasMessages) told.Add(probe.ReceiveOne(TimeSpan.Zero));
        return told;
    }

    /// <summary>
    /// Moves virtual time on and expects that nothing is told meanwhile. Only virtual time can prove an absence: in real time one would
    /// wait for a message that is merely late.
    /// </summary>
    public static async Task NoneForAsync(this TestProbe probe, TimeSpan virtualTime, FakeTimeProvider clock, ActorTestBed stage)
    {
        await stage.SettledAsync();
        clock.Advance(virtualTime);
        await stage.SettledAsync();
        Assert.Empty(probe.Told());
    }
}

using ActorHa.Agent.Modules;
using ActorHa.Agent.Watching;
using ActorHa.Core;
using ActorHa.Hooks;
using ActorHa.Setup.Checks;

namespace ActorHa.Agent.Fencing;

/// <summary>The fence devices, and the traps that a chassis sends.</summary>
public sealed class FencingModule : IAsyncDisposable
{
    private static readonly TimeSpan LookAtFiles = TimeSpan.FromSeconds(3);

    /// <summary>Registers the module.</summary>
    public FencingModule(AgentContext agent)
    {
        Plugs = new FencePlugs(agent.Parts.MakeDevice) { Self = agent.Who.Name, Hardware = agent.Who.Hardware };
        Traps = new ChassisTraps(TimeProvider.System, agent.Logs.CreateLogger("traps"));
        if (agent.Settings.Traps is { } listen) agent.Jobs.Add("chassis traps", stop => Traps.RunAsync(listen, stop));
        if (agent.Who.IsHost) WatchSleep(agent);
        if (agent.Parts.Secrets is not { } secrets) return;
        var files = new FenceFileMonitor(LocalMachine.This, secrets, Plugs, () => OnDevicesChanged());
        Task LookAsync() => files.LookAsync(agent.ReadModel.Now?.State.Config ?? ClusterConfig.None);
        agent.Jobs.Add("fence files", stop => PeriodicLoop.RunAsync(LookAtFiles, TimeProvider.System, LookAsync, stop, atOnce: false));
    }

    /// <summary>The devices, by host and level.</summary>
    public FencePlugs Plugs { get; }

    /// <summary>Called when a check of the devices may have another result than the last one.</summary>
    public Action OnDevicesChanged { get; set; } = () => { };

    /// <summary>Receives traps.</summary>
    public ChassisTraps Traps { get; }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => Plugs.DisposeAsync();

    private static void WatchSleep(AgentContext agent)
    {
        var said = agent.Who.CanSleep;
        agent.Jobs.Add("sleep check", stop => PeriodicLoop.RunAsync(LookAtFiles, TimeProvider.System, Look, stop, atOnce: false));

        void Look()
        {
            var now = SleepCheck.Look() is { CanSleep: true } sleep ? sleep.Detail : "";
            if (now != said) agent.Commands.Tell(new SleepAbilityReported(now));
            said = now;
        }
    }
}

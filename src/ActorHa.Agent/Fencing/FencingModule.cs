using ActorHa.Agent.Modules;
using ActorHa.Agent.Watching;

namespace ActorHa.Agent.Fencing;

/// <summary>The fence devices, and the traps that a chassis sends.</summary>
public sealed class FencingModule : IAsyncDisposable
{
    /// <summary>Registers the module.</summary>
    public FencingModule(AgentContext agent)
    {
        Plugs = new FencePlugs(agent.Parts.MakeDevice);
        Traps = new ChassisTraps(TimeProvider.System, agent.Logs.CreateLogger("traps"));
        if (agent.Settings.Traps is { } listen) agent.Jobs.Add("chassis traps", stop => Traps.RunAsync(listen, stop));
    }

    /// <summary>The devices, by host and level.</summary>
    public FencePlugs Plugs { get; }

    /// <summary>Receives traps.</summary>
    public ChassisTraps Traps { get; }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => Plugs.DisposeAsync();
}

using ActorHa.Agent.Composition;
using ActorHa.FaultyAgent;

/// <summary>
/// Gives the package's agent the lab's watchdog. With this assembly in <c>DOTNET_STARTUP_HOOKS</c>, that program runs
/// <see cref="Initialize"/> instead of its own first lines, and otherwise its own runtime, settings and precompiled code.
/// </summary>
internal static class StartupHook
{
    public static void Initialize()
    {
        Environment.SetEnvironmentVariable("DOTNET_STARTUP_HOOKS", null);
        var agent = AgentProgram.RunAsync(Environment.GetCommandLineArgs()[1..], ProductionDrivers.Build, FaultyDrivers.MakeWatchdog);
        Environment.Exit(agent.GetAwaiter().GetResult());
    }
}

using ActorHa.Agent.Os;

/// <summary>Prints the agent's clock and ends the process before the agent starts. .NET requires this name, without a namespace.</summary>
internal static class StartupHook
{
    public static void Initialize()
    {
        Console.Write(MonotonicClock.System.Now.Ticks);
        Environment.Exit(0);
    }
}

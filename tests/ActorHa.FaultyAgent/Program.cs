using System.Globalization;
using ActorHa.Agent.Composition;
using ActorHa.FaultyAgent;

if (args is ["--copied-witness", var files, var configuration, var address])
    return await CopiedWitness.RunAsync(files, configuration, address);
return args is ["--feed-watchdog", var seconds]
    ? await WatchdogFeeder.RunAsync(TimeSpan.FromSeconds(int.Parse(seconds, CultureInfo.InvariantCulture)))
    : await AgentProgram.RunAsync(args, FaultyDrivers.Build, FaultyDrivers.MakeWatchdog);

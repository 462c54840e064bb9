using ActorHa.Agent.Composition;
using ActorHa.Agent.Os;
using ActorHa.Drivers.Fencing.Watchdog;

MemoryTrimmer.UseOneArena();
var store = DescriptorStore.OfThisProcess();
return await AgentProgram.RunAsync(args, (settings, logs) => ProductionDrivers.Build(settings, logs, store));

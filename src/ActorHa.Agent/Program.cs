using ActorHa.Agent.Composition;
using ActorHa.Agent.Os;
using ActorHa.Drivers.Fencing.Watchdog;

MemoryTrimmer.UseOneArena();
var store = DescriptorStore.OfThisProcess();
return await AgentProgram.RunAsync(args, ProductionDrivers.Build, config => new LinuxWatchdog(config.Device) { Store = store });

using ActorHa.Agent.Composition;
using ActorHa.Agent.Os;

MemoryTrimmer.UseOneArena();
return await AgentProgram.RunAsync(args, ProductionDrivers.Build);

namespace ActorHa.Agent.Tests;

/// <summary>Tests that measure the memory of the whole process. They run alone, because any other test would be counted too.</summary>
[CollectionDefinition(nameof(MeasuresMemory), DisableParallelization = true)]
public sealed class MeasuresMemory;

using ActorHa.Agent.Actors;

namespace ActorHa.Agent.Tests;

/// <summary>What the agent's own code calls must be in the package.</summary>
public sealed class ReferenceTests
{
    [Fact]
    public void The_agent_calls_nothing_of_the_library_that_the_package_trims() =>
        Assert.DoesNotContain(typeof(QuorumActor).Assembly.GetReferencedAssemblies(), library => library.Name == "LanguageExt.Core");
}

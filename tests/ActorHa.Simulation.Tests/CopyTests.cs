namespace ActorHa.Simulation.Tests;

/// <summary>Agents that begin from their copies of the journal, among faults.</summary>
public sealed class CopyTests
{
    [Fact]
    [Trait("Length", "Long")]
    public void Agents_start_from_their_history_databases_and_never_from_wrong_ones()
    {
        var runs = Enumerable.Range(1, 120).Select(Plan.Of).Where(p => p.Variant.Copies is not null).Select(p => Run.Play(p)).ToList();
        Assert.All(runs, r => Assert.Null(r.Breach));
        Assert.True(runs.Sum(r => r.World.Members.Sum(m => m.Copy.Believed)) > 20);
        Assert.True(runs.Sum(r => r.World.Members.Sum(m => m.Copy.Refused)) > 5);
    }
}

using ActorHa.World;

namespace ActorHa.Simulation.Tests;

/// <summary>After a power failure, the start order holds whenever the storage returns.</summary>
public sealed class LateStorageTests
{
    /// <summary>The moments lie around the first and the second <c>after-timeout</c> of 40 s.</summary>
    public static TheoryData<int> Seconds => [.. Enumerable.Range(38, 12), .. Enumerable.Range(0, 8).Select(step => 78 + (2 * step))];

    [Theory]
    [MemberData(nameof(Seconds))]
    public void No_vm_runs_before_the_one_that_it_starts_after_answers(int seconds)
    {
        var output = new Player().Play($"""
            boot settings=quick health=mail:tcp after=lists:mail after-timeout=lists:40 without-vm=tickets without-vm=monitor
            power applejack off
            power rainbowdash off
            storage applejack missing
            storage rainbowdash missing
            power applejack on
            power rainbowdash on
            run {seconds}
            storage applejack there
            storage rainbowdash there
            run 40
            expect answers mail yes
            ----

            """.ReplaceLineEndings("\n"));
        var answered = output.IndexOf("mail answers on", StringComparison.Ordinal);
        Assert.InRange(answered, 0, output.IndexOf("lists runs on", StringComparison.Ordinal));
    }
}

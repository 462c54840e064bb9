using System.Text.Json;
using ActorHa.Mutants;

namespace ActorHa.Simulation.Tests;

public sealed class StrykerReportTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();
    private readonly StringWriter _output = new();

    public void Dispose()
    {
        File.Delete(_file);
        _output.Dispose();
    }

    [Fact]
    public void A_folder_is_scored_by_its_own_mutants_that_compile()
    {
        var report = Report(("Fencing/Rules.cs", ["Killed", "Timeout", "NoCoverage", "CompileError"]), ("Orders.cs", ["Survived"]));
        Assert.Equal(0, report.Print());
        Assert.Matches(@"Fencing +2 +1 +66\s+\. +0 +1 +0", _output.ToString());
    }

    [Fact]
    public void Survivors_are_listed_with_their_place() => Assert.Equal(
        ["Fencing/Rules.cs:2: a >= 0", "Fencing/Rules.cs:3: a >= 0"],
        Report(("Fencing/Rules.cs", ["Killed", "Survived", "NoCoverage"])).Survivors.Select(s => s.ToString()));

    [Fact]
    public void A_report_of_nothing_is_no_success() => Assert.Equal(1, Report(("Fencing/Rules.cs", ["Ignored"])).Print());

    private StrykerReport Report(params (string File, string[] Statuses)[] results)
    {
        var files = results.ToDictionary(r => $"/copy/src/ActorHa.Core/{r.File}", r => new { mutants = r.Statuses.Select(Mutant) });
        File.WriteAllText(_file, JsonSerializer.Serialize(new { files }));
        return new StrykerReport(_file, _output);
    }

    private static object Mutant(string status, int index) => new
    {
        replacement = "a\n    >= 0",
        status,
        location = new { start = new { line = index + 1 } },
    };
}

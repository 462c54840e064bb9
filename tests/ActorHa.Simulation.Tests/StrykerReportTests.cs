using System.Text.Json;
using ActorHa.Mutants;

namespace ActorHa.Simulation.Tests;

/// <summary>The score of a safety folder may only rise.</summary>
public sealed class StrykerReportTests : IDisposable
{
    private static readonly string[] Both = [".", "Fencing"];

    private readonly string _repository = Directory.CreateTempSubdirectory("actorha-stryker-").FullName;

    public StrykerReportTests() => Put(StrykerScores.File, "| folder | score |\n| --- | --- |\n| `.` | 50 |\n| `Fencing` | 66 |\n");

    private Dictionary<string, int> Scores => new StrykerScores(_repository).Read();

    public void Dispose() => Directory.Delete(_repository, recursive: true);

    [Theory]
    [InlineData(0, "Killed", "Timeout", "Survived")]
    [InlineData(0, "Killed", "Killed", "Survived", "CompileError")]
    [InlineData(1, "Killed", "Survived")]
    [InlineData(1, "Killed", "Killed", "Survived", "NoCoverage")]
    public void A_folder_fails_below_its_score(int code, params string[] statuses) =>
        Assert.Equal(code, Report(("Fencing/Rules.cs", statuses)).Judge(["Fencing"], raise: false));

    [Fact]
    public void A_good_folder_does_not_make_up_for_a_bad_one() =>
        Assert.Equal(1, Report(("Fencing/Rules.cs", ["Killed", "Killed"]), ("Orders.cs", ["Survived"])).Judge(Both, raise: false));

    [Fact]
    public void A_higher_score_is_recorded_on_request_and_a_lower_one_never()
    {
        var report = Report(("Fencing/Rules.cs", ["Killed"]), ("Orders.cs", ["Survived"]));
        report.Judge(Both, raise: false);
        Assert.Equal(66, Scores["Fencing"]);
        Assert.Equal(1, report.Judge(Both, raise: true));
        Assert.Equal((50, 100), (Scores["."], Scores["Fencing"]));
    }

    [Theory]
    [InlineData("Killed")]
    [InlineData("Survived")]
    public void A_part_of_a_folder_is_neither_judged_nor_recorded(string status)
    {
        Assert.Equal(0, Report(("Fencing/Rules.cs", [status])).Judge([], raise: true));
        Assert.Equal(66, Scores["Fencing"]);
    }

    [Fact]
    public void Survivors_are_listed_with_their_place() => Assert.Equal(
        ["Fencing/Rules.cs:2: a >= 0", "Fencing/Rules.cs:3: a >= 0"],
        Report(("Fencing/Rules.cs", ["Killed", "Survived", "NoCoverage"])).Survivors.Select(s => s.ToString()));

    [Fact]
    public void A_folder_without_mutants_fails() => Assert.Equal(1, Report(("Orders.cs", ["Killed"])).Judge(Both, raise: false));

    [Fact]
    public void A_report_of_nothing_is_no_success() => Assert.Equal(1, Report(("Fencing/Rules.cs", ["Ignored"])).Judge([], raise: false));

    private StrykerReport Report(params (string File, string[] Statuses)[] results)
    {
        var files = results.ToDictionary(r => $"/copy/src/ActorHa.Core/{r.File}", r => new { mutants = r.Statuses.Select(Mutant) });
        return new StrykerReport(_repository, Put("report.json", JsonSerializer.Serialize(new { files })), TextWriter.Null);
    }

    private static object Mutant(string status, int index) => new
    {
        replacement = "a\n    >= 0",
        status,
        location = new { start = new { line = index + 1 } },
    };

    private string Put(string file, string text)
    {
        var path = Path.Combine(_repository, file);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
        return path;
    }
}

namespace ActorHa.Mutants;

/// <summary>Compares the result of a Stryker run with the recorded scores.</summary>
public sealed class StrykerReport(string repository, string report, TextWriter output)
{
    private readonly StrykerScores _scores = new(repository);
    private readonly List<StrykerMutant> _mutants = StrykerMutant.ReadAll(report);

    /// <summary>The mutants that no test has caught, by file and line.</summary>
    public IEnumerable<StrykerMutant> Survivors =>
        _mutants.Where(m => m.Survives).OrderBy(m => m.File, StringComparer.Ordinal).ThenBy(m => m.Line);

    /// <summary>Prints a row for each folder. Returns 1 if one is below its recorded score, or if no mutant ran.</summary>
    /// <param name="folders">Those of which all files were mutated.</param>
    /// <param name="raise">Record the scores that have risen.</param>
    public int Judge(IEnumerable<string> folders, bool raise)
    {
        var recorded = _scores.Read();
        var isGood = _mutants.Any(m => m.IsCaught || m.Survives);
        if (!isGood) output.WriteLine("no mutant ran: does anything in src/ActorHa.Core match?");
        Row("folder", "caught", "survived", "score", "");
        foreach (var folder in folders)
        {
            var caught = _mutants.Count(m => m.Folder == folder && m.IsCaught);
            var survived = _mutants.Count(m => m.Folder == folder && m.Survives);
            var score = 100 * caught / Math.Max(1, caught + survived);
            string verdict;
            if (!recorded.TryGetValue(folder, out var least)) verdict = "no safety folder";
            else if (score < least) (verdict, isGood) = ($"FALLEN below {least}: add tests for its survivors", false);
            else if (score == least) verdict = "as recorded";
            else if (!raise) verdict = $"above {least}: record that with --raise";
            else
            {
                _scores.Write(folder, score);
                verdict = $"raised from {least}";
            }
            Row(folder, caught, survived, score, verdict);
        }
        return isGood ? 0 : 1;
    }

    private void Row(string folder, object caught, object survived, object score, string verdict) =>
        output.WriteLine($"{folder,-14}{caught,8}{survived,10}{score,7}  {verdict}".TrimEnd());
}

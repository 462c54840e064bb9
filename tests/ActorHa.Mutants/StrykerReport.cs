namespace ActorHa.Mutants;

/// <summary>The result of a Stryker run.</summary>
public sealed class StrykerReport(string report, TextWriter output)
{
    private readonly List<StrykerMutant> _mutants = StrykerMutant.ReadAll(report);

    /// <summary>The mutants that no test has caught, by file and line.</summary>
    public IEnumerable<StrykerMutant> Survivors =>
        _mutants.Where(m => m.Survives).OrderBy(m => m.File, StringComparer.Ordinal).ThenBy(m => m.Line);

    /// <summary>Prints each folder's share of caught mutants, in per cent. Returns 1 if no mutant ran.</summary>
    public int Print()
    {
        var tried = _mutants.FindAll(m => m.IsCaught || m.Survives);
        if (tried.Count == 0)
        {
            output.WriteLine("no mutant ran: does anything in src/ActorHa.Core match?");
            return 1;
        }

        Row("folder", "caught", "survived", "score");
        foreach (var folder in tried.GroupBy(m => m.Folder))
        {
            var caught = folder.Count(m => m.IsCaught);
            Row(folder.Key, caught, folder.Count() - caught, 100 * caught / folder.Count());
        }
        return 0;
    }

    private void Row(string folder, object caught, object survived, object score) =>
        output.WriteLine($"{folder,-14}{caught,8}{survived,10}{score,7}");
}

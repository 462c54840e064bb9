using System.Globalization;

namespace ActorHa.Simulation;

/// <summary>The command line.</summary>
public sealed class Options
{
    /// <summary>What may stand there.</summary>
    public const string Usage = """
        usage: ops/simulate (or: dotnet run -c Release --project tests/ActorHa.Simulation --) WHAT [--jobs N] [--json]
          --story NAME                    print a scenario of tests/ActorHa.Scenarios, or of a file
          --rewrite                       write the present output into all scenarios, and print each distinct change once
          --everyday [PART…] [--sample N] everyday events on unattended sites, with and without ActorHa: all, those with each PART in
                                          their names, or N of them. --story prints them; --rewrite updates their pages
          --seeds N [--from S] [--noise]  run N seeds; with --noise only jitter, loss, starvation and a restarted switch, which may fence nobody
          --seed N [--story]              repeat one seed exactly, and print it as a scenario
          --for 1h [--from S]             run seeds for a time (s, m, h)
          --reference [SITE]              with --seeds, --for, --seed, --mutants: short runs on the three reference sites, or on one
          --pairs [--sample N]            every fault at every step of the protocol (or N of these pairs, chosen evenly)
          --fault NAME                    with --pairs, --seeds, --for: only runs that contain this fault, or one of this class
          --vms N                         with --seeds, --for: only sites of so many VMs (3, 6 or 10)
          --hosts N                       with --seeds, --for, --seed: every site has so many hosts (2, 3, 4 or 6)
          --pair N [--story]              repeat the pair with that number
          --triples N                     two faults at two steps, N of them
          --directed [PART] [--story]     run the directed scenarios (those with PART in their names), and print them; with --world
                                          a finding about the journal alone ends no run, as in the search for a mutant
          --cost [N…]                     the entries, processor time and allocations of a failover of N guests; 20 and 200 by default
          --mutants [NAME…]               remove rules one by one: each removal must be found (ops/simulate builds them);
                                          with --seeds N by so many seeds alone, without the directed scenarios
        A finding is reduced to fewer faults and printed; on a reference site as a file for --story. The exit code is then 1.
        """;

    private readonly Dictionary<string, List<string>> _given = [];

    private static readonly string[] Known =
    [
        "story", "seeds", "from", "noise", "seed", "for", "pairs", "pair", "sample", "triples", "mutants", "hunt", "directed", "world",
        "fault", "vms", "hosts", "jobs", "json", "repository", "rewrite", "everyday", "reference", "cost",
    ];

    /// <summary>Reads it.</summary>
    /// <exception cref="ArgumentException">A word is not known.</exception>
    public Options(IEnumerable<string> args)
    {
        List<string>? values = null;
        foreach (var arg in args)
        {
            if (arg.StartsWith("--", StringComparison.Ordinal))
            {
                if (!Known.Contains(arg[2..])) throw new ArgumentException($"{arg} is not known");
                _given[arg[2..]] = values = [];
            }
            else if (values is null) throw new ArgumentException($"\"{arg}\" comes before any option");
            else values.Add(arg);
        }
    }

    /// <summary>The folder with the sources: the one that <c>--repository</c> names, or the one that this program was built in.</summary>
    /// <exception cref="ArgumentException">There is none.</exception>
    public string Repository
    {
        get
        {
            if (Text("repository") is { } named) return named;
            for (var folder = new DirectoryInfo(AppContext.BaseDirectory); folder is not null; folder = folder.Parent)
                if (File.Exists(Path.Combine(folder.FullName, "ActorHa.sln"))) return folder.FullName;
            throw new ArgumentException("this needs the sources: --repository FOLDER");
        }
    }

    /// <summary>Whether it stands there.</summary>
    public bool Has(string name) => _given.ContainsKey(name);

    /// <summary>All that follows it.</summary>
    public IReadOnlyList<string> All(string name) => _given.GetValueOrDefault(name) ?? [];

    /// <summary>The word that follows it.</summary>
    public string? Text(string name) => _given.GetValueOrDefault(name) is [var one, ..] ? one : null;

    /// <summary>The number that follows it.</summary>
    /// <exception cref="ArgumentException">It is none.</exception>
    public int Number(string name, int otherwise) => Has(name) ? Parse(name, Text(name)) : otherwise;

    /// <summary>All numbers that follow it.</summary>
    /// <exception cref="ArgumentException">One is none.</exception>
    public IReadOnlyList<int> Numbers(string name) => [.. All(name).Select(text => Parse(name, text))];

    private static int Parse(string name, string? text) => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var n)
        ? n
        : throw new ArgumentException($"--{name} needs a number, found \"{text}\"");

    /// <summary>The time that follows it: 90s, 5m, 2h.</summary>
    /// <exception cref="ArgumentException">It is none.</exception>
    public TimeSpan Time(string name) => Text(name) is { Length: > 1 } t && double.TryParse(t[..^1], NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var n) && "smh".IndexOf(t[^1], StringComparison.Ordinal) is var unit and >= 0
        ? TimeSpan.FromSeconds(n * Math.Pow(60, unit))
        : throw new ArgumentException($"--{name} needs a time as 90s, 5m or 2h, found \"{Text(name)}\"");
}

using ActorHa.Mutants;

// Finds the places of mutants in the sources of the core; ops/mutants and ops/stryker run it.
const string Usage = """
    usage: ActorHa.Mutants REPOSITORY check               whether each mutant has its place
           ActorHa.Mutants REPOSITORY write FOLDER NAME…  the mutated files, as FOLDER/NAME; says which file each replaces
           ActorHa.Mutants REPOSITORY rules               a digest for each member of the core that holds a rule of the protocol's model
           ActorHa.Mutants REPOSITORY guard               marks in this copy what Stryker cannot mutate
           ActorHa.Mutants REPOSITORY survivors FILE      lists the survivors in Stryker's report
           ActorHa.Mutants REPOSITORY report FILE         prints each folder's score in that report
    """;

switch (args)
{
    case [var repository, "check"]: return Check(repository);
    case [var repository, "write", var folder, .. var names]: return Write(repository, folder, names);
    case [var repository, "rules"]:
        foreach (var (member, digest) in ModelledRules.Digests(CoreSources.Read(repository), Mutant.ReadAll(repository)))
            Console.WriteLine($"{digest}  {member}");
        return 0;
    case [var copy, "guard"]:
        StrykerGuards.Mark(copy);
        return 0;
    case [_, "report", var report]: return new StrykerReport(report, Console.Out).Print();
    case [_, "survivors", var report]:
        foreach (var survivor in new StrykerReport(report, Console.Out).Survivors) Console.WriteLine(survivor);
        return 0;
    default:
        Console.Error.WriteLine(Usage);
        return 2;
}

static int Check(string repository)
{
    var sources = CoreSources.Read(repository);
    var all = Mutant.ReadAll(repository).Select(m => (m.Name, m.Apply(sources).WhyNot)).ToList();
    var lost = all.Where(p => p.WhyNot.Length > 0).ToList();
    foreach (var (name, whyNot) in lost) Console.WriteLine($"{name}: {whyNot}");
    Console.WriteLine($"{all.Count - lost.Count} of {all.Count} mutants have their place");
    // None at all: they are not read.
    return all.Count == 0 || lost.Count > 0 ? 1 : 0;
}

// A line for each: its name and the file that it replaces, or nothing and why it has no place.
static int Write(string repository, string folder, string[] names)
{
    var sources = CoreSources.Read(repository);
    Directory.CreateDirectory(folder);
    foreach (var mutant in Mutant.ReadAll(repository).Where(m => names.Contains(m.Name)))
    {
        var (file, text, whyNot) = mutant.Apply(sources);
        File.WriteAllText(Path.Combine(folder, mutant.Name), text);
        Console.WriteLine($"{mutant.Name}\t{file}\t{whyNot.ReplaceLineEndings(" ")}");
    }
    return 0;
}

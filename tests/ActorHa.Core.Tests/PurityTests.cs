using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Text.RegularExpressions;

namespace ActorHa.Core.Tests;

/// <summary>The core has no clock, socket, file, random number or thread: the same machines run under shell, test and simulator.</summary>
public sealed partial class PurityTests
{
    private const string Sources = "src/ActorHa.Core";

    private static readonly string[] Allowed =
    [
        "System.Runtime", "System.Collections", "System.Collections.Immutable", "System.Linq", "System.Memory", "System.Text.Json",
        "System.Text.Encodings.Web", "System.Text.Encoding.Extensions", "System.Security.Cryptography", "System.Runtime.InteropServices",
        "System.Runtime.Extensions", "System.Numerics.Vectors",
    ];

    [Fact]
    public void The_core_references_nothing_that_could_act() =>
        Assert.Empty(typeof(ClusterDecider).Assembly.GetReferencedAssemblies().Select(a => a.Name).Except(Allowed));

    [Fact]
    public void The_core_uses_no_tasks()
    {
        using var file = new PEReader(File.OpenRead(typeof(ClusterDecider).Assembly.Location));
        var metadata = file.GetMetadataReader();
        var namespaces = metadata.TypeReferences.Select(type => metadata.GetString(metadata.GetTypeReference(type).Namespace)).ToList();
        Assert.Contains("System.Collections.Immutable", namespaces);
        Assert.DoesNotContain("System.Threading.Tasks", namespaces);
    }

    [RepositoryFact(Sources)]
    public void The_source_of_the_core_names_no_clock_file_or_randomness()
    {
        var folder = Path.Combine(Repository.RootWith(Sources)!, Sources);
        var files = Directory.GetFiles(folder, "*.cs", SearchOption.AllDirectories)
            .Where(f => !f.Contains($"{Path.DirectorySeparatorChar}obj{Path.DirectorySeparatorChar}", StringComparison.Ordinal)).ToList();
        Assert.NotEmpty(files);
        foreach (var file in files)
        {
            var code = string.Join('\n', File.ReadLines(file).Where(l => !l.TrimStart().StartsWith("//", StringComparison.Ordinal)));
            Assert.False(Impure().Match(code) is { Success: true } m && m.Value.Length > 0,
                $"{Path.GetFileName(file)}: {Impure().Match(code).Value}");
        }
    }

    [GeneratedRegex(@"\b(DateTime(Offset)?\.(Utc)?Now|Stopwatch|TimeProvider|Thread\b|async |await |new Random|Random\.Shared"
        + @"|Guid\.NewGuid|File\.|Directory\.|Environment\.|Console\.|Socket\b|HttpClient)")]
    private static partial Regex Impure();
}

using System.Reflection;

namespace ActorHa.Core.Tests;

/// <summary>
/// Journals/words.txt lists each word of the journal with the version that reads it first: kinds of events, fields of all that is
/// stored with their types, values of enums. What is not there is new and belongs to today's version.
/// </summary>
public sealed class SchemaAdditionsTests
{
    private static readonly Version First = new(0, 1, 0);

    /// <summary>The version that a type, field or value names; null = none.</summary>
    public static Version? VersionOf(MemberInfo word) =>
        word.GetCustomAttributes<SinceAttribute>().FirstOrDefault(s => s.Word is null)?.Version;

    [Fact]
    public void Each_name_in_the_journal_states_the_first_version_that_reads_it()
    {
        var known = File.ReadAllLines(Path.Combine(AppContext.BaseDirectory, "Journals", "words.txt")).ToHashSet();
        var words = All().ToList();
        var unnamed = words.Where(w => w.Since == First && !known.Contains(Line(w))).Select(w => w.Word);
        Assert.True(!unnamed.Any(), $"new words, mark each with [Since(\"{Readers.Today}\")]:\n{string.Join('\n', unnamed)}");
        var released = words.Where(w => w.Since != Readers.Today && !known.Contains(Line(w))).Select(Line);
        Assert.True(!released.Any(), "words of a version that is out, add these lines to words.txt; what is newer names its own:\n"
            + string.Join('\n', released));
        var gone = known.Except(words.Select(Line));
        Assert.True(!gone.Any(), $"journals hold these words, and must be read for ever:\n{string.Join('\n', gone)}");
    }

    private static string Line((string Word, Version Since) w) => $"{w.Since} {w.Word}";

    private static IEnumerable<(string Word, Version Since)> All()
    {
        var (open, seen) = (new PriorityQueue<Type, Version>(), new HashSet<Type>());
        foreach (var type in JournalCodec.EventTypes.Values.Append(typeof(JournalEntry)).Append(typeof(ClusterState)))
            open.Enqueue(type, VersionOf(type) ?? First);
        // What is only reached by a new word is as new as that.
        while (open.TryDequeue(out var type, out var since))
        {
            if (!seen.Add(type)) continue;
            foreach (var part in type.GetGenericArguments()) open.Enqueue(part, since);
            if (type.Assembly != typeof(Event).Assembly) continue;
            if (type.IsSubclassOf(typeof(Event))) yield return (type.Name, since);
            if (type.IsEnum)
            {
                foreach (var value in type.GetFields(BindingFlags.Public | BindingFlags.Static))
                    yield return ($"{type.Name}.{value.Name}", VersionOf(value) ?? since);
                continue;
            }
            foreach (var field in type.GetProperties().Where(p => p.CanWrite))
            {
                var named = VersionOf(field) ?? since;
                yield return ($"{type.Name}.{field.Name}: {NameOf(field.PropertyType)}", named);
                open.Enqueue(field.PropertyType, named);
            }
        }
    }

    private static string NameOf(Type type) => type.IsGenericType
        ? $"{type.Name.Split('`')[0]}<{string.Join(", ", type.GetGenericArguments().Select(NameOf))}>"
        : type.Name;
}

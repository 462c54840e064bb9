using System.Collections;
using System.Collections.Immutable;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace ActorHa.Core;

/// <summary>An event, field or value in the journal that earlier versions cannot read.</summary>
/// <param name="Name">
/// Its name for operators: <c>cluster.notify</c>, <c>VmFailed.again-after</c>, <c>cluster.vms.mail.driver = libvirt</c>.
/// </param>
/// <param name="Since">The first version that reads it.</param>
public sealed record SchemaAddition(string Name, Version Since);

/// <summary>Finds what is marked with <see cref="SinceAttribute"/> in what is to be recorded.</summary>
public static class SchemaAdditions
{
    private static readonly ConditionalWeakTable<Type, StoredType> Known = [];

    /// <summary>New configuration keys, as written in the file; <c>*</c> stands for a name that the operator chooses.</summary>
    public static ImmutableArray<SchemaAddition> ConfigurationKeys { get; } = [.. KeysOf(typeof(ClusterConfig), "cluster")];

    /// <summary>The schema additions in an event; none if 0.1.0 could have recorded it.</summary>
    public static IReadOnlyList<SchemaAddition> In(Event e)
    {
        var type = e.GetType();
        var stored = Known.GetValue(type, static t => new(t));
        if (stored.Since is null && stored.Fields.Length == 0) return [];
        var found = new List<SchemaAddition>();
        if (stored.Since is { } since) found.Add(new(type.Name, since));
        Look(e, type.Name, found);
        return found;
    }

    /// <summary>A test for a field's default value. A new field is not written while it has that value.</summary>
    internal static Func<object?, bool> IsDefault(PropertyInfo property)
    {
        var make = property.DeclaringType!.GetConstructors().MaxBy(c => c.GetParameters().Length)!;
        var unset = property.GetValue(make.Invoke([.. make.GetParameters().Select(p => p.HasDefaultValue ? p.DefaultValue : null)]));
        return value => Equals(value, unset) || (IsEmpty(value) && IsEmpty(unset));
    }

    private static void Look(object? value, string name, List<SchemaAddition> found)
    {
        switch (value)
        {
            case null or string:
                break;
            case Enum one:
                if (one.GetType().GetField($"{one}")?.GetCustomAttribute<SinceAttribute>() is { } since)
                    found.Add(new($"{name} = {Kebab($"{one}")}", since.Version));
                break;
            case IDictionary several:
                foreach (DictionaryEntry entry in several) Look(entry.Value, $"{name}.{entry.Key}", found);
                break;
            case IEnumerable several:
                if (IsMissing(several)) break;
                foreach (var item in several) Look(item, name, found);
                break;
            default:
                foreach (var field in FieldsOf(value.GetType())) Look(field, field.Property.GetValue(value), name, found);
                break;
        }
    }

    private static void Look(StoredField field, object? value, string of, List<SchemaAddition> found)
    {
        var name = value is ClusterConfig ? "cluster" : $"{of}.{field.Key}";
        if (field.Since is { } since && !field.IsDefault(value)) found.Add(new(name, since));
        foreach (var word in field.Words)
        {
            if (value is string text && text == word.Word) found.Add(new($"{name} = {word.Word}", word.Version));
            if (value is IDictionary options && options.Contains(word.Word!)) found.Add(new($"{of}.{word.Word}", word.Version));
        }
        Look(value, name, found);
    }

    private static IEnumerable<SchemaAddition> KeysOf(Type type, string path)
    {
        foreach (var field in FieldsOf(type))
        {
            if (field.Since is { } since) yield return new($"{path}.{field.Key}", since);
            var holds = field.Property.PropertyType;
            var byName = holds.IsAssignableTo(typeof(IDictionary));
            foreach (var option in byName ? field.Words : []) yield return new($"{path}.{option.Word}", option.Version);
            // Items of lists have no path of their own.
            if (holds.IsGenericType && !byName) continue;
            var (item, place) = byName ? (holds.GetGenericArguments()[^1], $"{field.Key}.*") : (holds, field.Key);
            foreach (var key in KeysOf(item, $"{path}.{place}")) yield return key;
        }
    }

    private static StoredField[] FieldsOf(Type type) =>
        type.Assembly == typeof(string).Assembly ? [] : Known.GetValue(type, static t => new(t)).Fields;

    private static bool MayHoldNew(StoredField field) =>
        field.Since is not null
        || field.Words.Length > 0
        || MayHoldNew(field.Property.PropertyType);

    private static bool MayHoldNew(Type type)
    {
        if (type.IsEnum) return type.GetFields().Any(f => f.IsDefined(typeof(SinceAttribute)));
        return type.GetGenericArguments().Any(MayHoldNew) || FieldsOf(type).Length > 0;
    }

    /// <summary>Whether it is an uninitialised array, as in an entry that lacks the field. Enumerating it would throw.</summary>
    private static bool IsMissing(IEnumerable several) =>
        several is ValueType && several.Equals(RuntimeHelpers.GetUninitializedObject(several.GetType()));

    private static bool IsEmpty(object? value) => value is ICollection several && !IsMissing(several) && several.Count == 0;

    /// <summary>As in a file: <c>StopGrace</c> is <c>stop-grace</c>.</summary>
    private static string Kebab(string name) =>
        string.Concat(name.Select(c => char.IsUpper(c) ? $"-{char.ToLowerInvariant(c)}" : $"{c}")).TrimStart('-');

    private sealed class StoredType(Type type)
    {
        public Version? Since { get; } = type.GetCustomAttribute<SinceAttribute>()?.Version;

        /// <summary>The fields that can contain something new. A type without any is not searched.</summary>
        public StoredField[] Fields { get; } =
            [.. type.GetProperties().Where(p => p.CanWrite).Select(p => new StoredField(p)).Where(MayHoldNew)];
    }

    private sealed class StoredField(PropertyInfo property)
    {
        public PropertyInfo Property { get; } = property;

        public string Key { get; } = Kebab(property.Name);

        public Version? Since { get; } = property.GetCustomAttributes<SinceAttribute>().FirstOrDefault(m => m.Word is null)?.Version;

        public SinceAttribute[] Words { get; } = [.. property.GetCustomAttributes<SinceAttribute>().Where(m => m.Word is not null)];

        public Func<object?, bool> IsDefault => field ??= SchemaAdditions.IsDefault(Property);
    }
}

using System.Collections;
using System.Collections.Immutable;
using System.Reflection;
using ActorHa.Core;
using static ActorHa.Configuration.Tests.Texts;

namespace ActorHa.Configuration.Tests;

/// <summary>
/// A command applies a configuration only if <see cref="ConfigDiff"/> finds a change, so it must find that of every stored property.
/// The properties are found by reflection.
/// </summary>
public sealed class StoredKeyDiffTests
{
    /// <summary>It has every optional record, and an item in every collection of records.</summary>
    private static readonly ClusterConfig Full = ClusterConfigReader.Parse(Site + """
        cluster.hosts.applejack.watchdog { timeout = 10s }
        cluster.links.direct { applejack = 198.51.100.1, rainbowdash = 198.51.100.2 }
        cluster.vms.mail.health.probes.smtp { tcp = "192.0.2.25:25" }
        """).Whole() with
    {
        Notify = ClusterConfig.None.Notify.Add(
            "ops", new("command", ImmutableSortedDictionary<string, string>.Empty.Add("timeout", "10s"))),
    };

    [Fact]
    public void A_change_of_any_stored_property_is_in_the_diff()
    {
        var dropped = Changes(Full, typeof(ClusterConfig), "cluster")
            .Where(change => ConfigDiff.Between(Full, (ClusterConfig)change.Value!).Count == 0);
        // No file can set the revision.
        Assert.Equal(["cluster/ClusterConfig.DefaultsRevision"], dropped.Select(change => change.Path));
    }

    [Fact]
    public void Every_stored_property_is_changed_by_that_test()
    {
        var changed = Changes(Full, typeof(ClusterConfig), "cluster").SelectMany(change => change.Path.Split('/')).ToHashSet();
        var stored = Records(typeof(ClusterConfig)).SelectMany(StoredProperties).Select(NameOf).ToList();
        Assert.Contains("WatchdogConfig.TakeoverWithin", stored);
        Assert.Empty(stored.Except(changed));
    }

    private static string NameOf(PropertyInfo property) => $"{property.DeclaringType!.Name}.{property.Name}";

    private static IEnumerable<PropertyInfo> StoredProperties(Type record) => record.GetProperties().Where(property => property.CanWrite);

    private static bool IsRecord(Type type) => type.IsClass && type.Assembly == typeof(ClusterConfig).Assembly;

    private static IEnumerable<Type> Records(Type type) => IsRecord(type)
        ? StoredProperties(type).SelectMany(property => Records(property.PropertyType)).Prepend(type)
        : type.GetGenericArguments().SelectMany(Records);

    /// <summary>Copies of a value, each of which differs from it in one place.</summary>
    private static IEnumerable<Change> Changes(object? value, Type type, string path)
    {
        if (IsRecord(type)) return value is null ? [] : ChangesOfRecord(value, path);
        if (value is IDictionary dictionary) return ChangesOfDictionary(dictionary, type, path);
        if (value is IEnumerable items and not string) return ChangesOfItems(items, type, path);
        return OtherValues(value, type).Select(other => new Change(path, other));
    }

    private static IEnumerable<Change> ChangesOfRecord(object record, string path)
    {
        foreach (var property in StoredProperties(record.GetType()))
            foreach (var change in Changes(property.GetValue(record), property.PropertyType, $"{path}/{NameOf(property)}"))
            {
                var copy = Call(record, "<Clone>$");
                property.SetValue(copy, change.Value);
                yield return change with { Value = copy };
            }
    }

    private static IEnumerable<Change> ChangesOfDictionary(IDictionary dictionary, Type type, string path)
    {
        foreach (var key in dictionary.Keys)
        {
            yield return new($"{path}/without {key}", Call(dictionary, "Remove", key));
            foreach (var change in Changes(dictionary[key], type.GetGenericArguments()[1], $"{path}/{key}"))
                yield return change with { Value = Call(dictionary, "SetItem", key, change.Value) };
        }
    }

    /// <summary>Names are added to a set or an array. The records in an array are changed.</summary>
    private static IEnumerable<Change> ChangesOfItems(IEnumerable items, Type type, string path)
    {
        var itemType = type.GetGenericArguments()[0];
        if (!IsRecord(itemType)) return OtherValues(null, itemType).Select(item => new Change(path, Call(items, "Add", item)));
        return
            from each in items.Cast<object>().Index()
            from change in ChangesOfRecord(each.Item, $"{path}/{each.Index}")
            select change with { Value = Call(items, "SetItem", each.Index, change.Value) };
    }

    private static IEnumerable<object> OtherValues(object? value, Type declared)
    {
        var type = Nullable.GetUnderlyingType(declared) ?? declared;
        if (type.IsEnum) return Enum.GetValues(type).Cast<object>().Where(other => !other.Equals(value));
        if (type == typeof(bool)) return [value is not true];
        if (type == typeof(int)) return [(value as int? ?? 0) + 1];
        if (type == typeof(long)) return [(value as long? ?? 0) + 1];
        if (type == typeof(TimeSpan)) return [(value as TimeSpan? ?? TimeSpan.Zero) + TimeSpan.FromMilliseconds(1)];
        if (type == typeof(string)) return ["another"];
        if (type == typeof(MemberName) || type == typeof(VmName)) return [Activator.CreateInstance(type, "another")!];
        throw new NotSupportedException($"say here how a {type.Name} is changed");
    }

    private static object Call(object target, string method, params object?[] arguments) =>
        target.GetType().GetMethod(method, [.. arguments.Select(argument => argument!.GetType())])!.Invoke(target, arguments)!;

    private sealed record Change(string Path, object? Value);
}

using System.Collections;
using System.Collections.Immutable;
using System.Reflection;

namespace ActorHa.Core.Tests;

/// <summary>
/// A state is stored exactly. A member that starts from one compares a hash of the stored form with the journal: what that form
/// left out, or what reads back as something else, would be seen by no hash.
/// </summary>
public sealed class StateFormTests
{
    private int _number;

    [Fact]
    public void Each_part_of_a_state_that_says_something_reads_back_as_the_same()
    {
        var state = (ClusterState)Sample(typeof(ClusterState));
        var back = JournalCodec.DecodeState(JournalCodec.Encode(state));
        var parts = new List<string>();
        Compare(state, back, "state", parts);
        Assert.Equal(JournalCodec.Hash(state), JournalCodec.Hash(back));
        // Nothing of it was left at what it is where nobody says anything.
        string[] some = ["state.Restored", "state.Hosts[].Request.Half.Says[]", "state.Vms[].Stray.Run.Value", "state.Config.Vms[].Driver"];
        Assert.Superset(some.ToHashSet(), parts.ToHashSet());
        Assert.True(parts.Count > 150, $"{parts.Count} parts");
    }

    /// <summary>A value in which each part is another than that of a new one.</summary>
    private object Sample(Type type)
    {
        _number++;
        if (Nullable.GetUnderlyingType(type) is { } inner) return Sample(inner);
        if (type == typeof(string)) return $"text {_number} \"<é>\"";
        if (type == typeof(bool)) return true;
        if (type == typeof(int)) return _number;
        if (type == typeof(long)) return (long)_number << 33;
        if (type == typeof(TimeSpan)) return TimeSpan.FromTicks(10_000_001L * _number);
        if (type == typeof(DateTimeOffset)) return DateTimeOffset.UnixEpoch.AddTicks(10_000_001L * _number);
        if (type == typeof(DiskSet)) return new DiskSet([$"disk {_number}", "another"]);
        if (type.IsEnum) return Enum.GetValues(type).Cast<object>().Last();
        if (type.IsGenericType) return Many(type, type.GetGenericArguments());
        var makers = type.GetConstructors().Where(c => c.GetParameters() is not [var only] || only.ParameterType != type);
        var maker = makers.MaxBy(c => c.GetParameters().Length)!;
        var value = maker.Invoke([.. maker.GetParameters().Select(p => Sample(p.ParameterType))]);
        var given = maker.GetParameters().Select(p => p.Name).ToHashSet();
        foreach (var part in Parts(type).Where(p => p.CanWrite && !given.Contains(p.Name))) part.SetValue(value, Sample(part.PropertyType));
        return value;
    }

    /// <summary>Two of them, so that their order is seen as well.</summary>
    private object Many(Type type, Type[] of)
    {
        var empty = type.GetField("Empty")!.GetValue(null)!;
        for (var i = 0; i < 2; i++) empty = type.GetMethod("Add", of)!.Invoke(empty, [.. of.Select(Sample)])!;
        return empty;
    }

    private static void Compare(object? one, object? other, string path, List<string> parts)
    {
        Assert.True(one is null == other is null, $"{path}: {one} is read as {other}");
        if (one is null || other is null) return;
        Assert.Equal(one.GetType(), other.GetType());
        if (one is IEnumerable and not string)
        {
            var (left, right) = (((IEnumerable)one).Cast<object>().ToList(), ((IEnumerable)other).Cast<object>().ToList());
            Assert.True(left.Count == right.Count, $"{path}: {left.Count} are read as {right.Count}");
            foreach (var (a, b) in left.Zip(right)) Compare(a, b, $"{path}[]", parts);
        }
        else if (one.GetType().Namespace == typeof(ClusterState).Namespace && !one.GetType().IsEnum)
        {
            foreach (var part in Parts(one.GetType())) Compare(part.GetValue(one), part.GetValue(other), $"{path}.{part.Name}", parts);
        }
        else if (one.GetType() is { IsGenericType: true } pair && pair.GetGenericTypeDefinition() == typeof(KeyValuePair<,>))
        {
            Compare(pair.GetProperty("Key")!.GetValue(one), pair.GetProperty("Key")!.GetValue(other), $"{path}(key)", parts);
            Compare(pair.GetProperty("Value")!.GetValue(one), pair.GetProperty("Value")!.GetValue(other), path, parts);
        }
        else
        {
            Assert.True(one.Equals(other), $"{path}: {one} is read as {other}");
            parts.Add(path);
        }
    }

    private static IEnumerable<PropertyInfo> Parts(Type type) =>
        type.GetProperties(BindingFlags.Public | BindingFlags.Instance).Where(p => p.GetIndexParameters().Length == 0);
}

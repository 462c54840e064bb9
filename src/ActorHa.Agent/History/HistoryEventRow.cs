using System.Collections.Concurrent;
using System.Reflection;
using ActorHa.Core;

namespace ActorHa.Agent.History;

/// <summary>The searchable attributes of one event in a journal entry.</summary>
/// <param name="Kind">The event's name in the journal.</param>
/// <param name="Host">The member it is about; null = none.</param>
/// <param name="Vm">The VM it is about; null = none.</param>
internal sealed record HistoryEventRow(string Kind, string? Host, string? Vm)
{
    private static readonly string[] HostProperties = ["Host", "Member", "Target"];
    private static readonly ConcurrentDictionary<Type, Subjects> Known = new();

    /// <summary>All facts of an entry, in its order.</summary>
    public static IEnumerable<HistoryEventRow> Of(JournalEntry entry) => entry.Events.SelectMany(e => Of(e, entry.Who));

    private static IEnumerable<HistoryEventRow> Of(Event e, MemberName who)
    {
        var kind = e.GetType().Name;
        var subjects = Known.GetOrAdd(e.GetType(), Subjects.Of);
        // Only a VM's owner writes events with an epoch, so the entry's writer is the host.
        var host = subjects.Host?.GetValue(e) ?? (subjects.SpeaksOfItsOwn ? who : null);
        yield return new(kind, host?.ToString(), subjects.Vm?.GetValue(e)?.ToString());
        foreach (var vm in ListedIn(e)) yield return new(kind, host?.ToString(), vm.Value);
    }

    private static IEnumerable<VmName> ListedIn(Event e) => e switch
    {
        HostReported reported => reported.Running.Select(vm => vm.Vm),
        HostFenced { Lost: { } lost } => lost,
        _ => [],
    };

    /// <summary>The properties of an event type that name its host and its VM.</summary>
    private sealed record Subjects(PropertyInfo? Host, PropertyInfo? Vm, bool SpeaksOfItsOwn)
    {
        public static Subjects Of(Type type)
        {
            var host = HostProperties.Select(type.GetProperty).FirstOrDefault(p => p?.PropertyType == typeof(MemberName));
            var vm = type.GetProperty("Vm");
            return new(host, vm, host is null && vm is not null && type.GetProperty("Epoch") is not null);
        }
    }
}

using System.Collections.Immutable;
using ActorHa.Core;

namespace ActorHa.World;

/// <summary>The commands and settings of stories about guest health.</summary>
public static class HealthStories
{
    /// <summary>A health block with these probes: one a second, three misses, 20 s of grace.</summary>
    public static HealthConfig Health(params ProbeKind[] kinds) => new()
    {
        Probes = kinds.ToImmutableSortedDictionary(
            kind => kind == ProbeKind.GuestAgent ? "agent" : "service",
            kind => new ProbeConfig(kind, "") { Interval = Seconds(1), Timeout = Seconds(1), Grace = Seconds(20), Misses = 3 },
            StringComparer.Ordinal),
    };

    /// <summary><c>health=VM:WORD,WORD,…</c></summary>
    internal static void Configure(Site.Builder site, ScenarioLine w, string setting)
    {
        if (setting.Split(':') is not [var vm, var list]) throw w.Unknown();
        var words = list.Split(',');
        var health = Health([.. words.Where(word => word is "tcp" or "guest-agent").Select(w.OneOf<ProbeKind>)]) with
        {
            Action = words.Where(word => word is "notify" or "restart").Select(w.OneOf<HealthAction>).FirstOrDefault(HealthAction.Move),
            StorageMoveAfter = words.Contains("storage-move") ? Seconds(20) : null,
            StorageFence = words.Contains("storage-fence"),
        };
        site.Vms[new(vm)] = site.Vms[new(vm)] with { Health = health };
    }

    /// <summary>Executes a command; false if it is about something else.</summary>
    internal static bool Do(WorldModel world, ScenarioLine w)
    {
        var guests = world.Guests;
        switch (w[0])
        {
            case "guest": guests.Set(w.Member, w.Process(2), w.OneOf<Sickness>(3)); break;
            case "incurable": guests.Incurable.Add((w.Member.Name, new(w[2]))); break;
            case "guest-path": Toggle(guests.PathCut, w.Member.Name, w.Is(2, "cut", "whole")); break;
            case "bridge": Toggle(guests.BridgeDown, w.Member.Name, w.Is(2, "down", "up")); break;
            case "disk-errors": Toggle(guests.DiskErrors, w.Member.Name, w.Is(2, "begin", "end")); break;
            case "disk-full": Toggle(guests.DiskFull, new(w[1]), w.Is(2, "yes", "no")); break;
            case "expect" when w[1] == "answers":
                var vm = new VmName(w[2]);
                var serves = world.Hosts.Any(h => h.Machine.Processes.Exists(p => p.Vm == vm && guests.Serves(h, p)));
                if (w.Is(3, "yes", "no") != (serves && world.Journal.State.Answers(vm)))
                    throw new StoryException($"\"{w.Line}\" is not met\n{string.Join("\n", world.Story)}");
                return true;
            default: return false;
        }
        guests.FailWrites();
        return true;
    }

    private static TimeSpan Seconds(int seconds) => TimeSpan.FromSeconds(seconds);

    private static void Toggle<T>(HashSet<T> set, T item, bool isIn) => _ = isIn ? set.Add(item) : set.Remove(item);
}

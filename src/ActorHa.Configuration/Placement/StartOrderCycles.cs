using System.Collections.Immutable;
using ActorHa.Core;

namespace ActorHa.Configuration;

/// <summary>Finds cycles in <c>after</c>, by a depth-first search that needs no recursion.</summary>
internal static class StartOrderCycles
{
    private const int MaxNames = 8;

    /// <summary>One conflict for each VM that closes a cycle.</summary>
    public static IEnumerable<PlacementRuleConflict> Find(ImmutableSortedDictionary<VmName, VmConfig> vms)
    {
        var rules = VmRelations.Of(vms);
        var (visited, reported) = (new HashSet<VmName>(), new HashSet<VmName>());
        var path = new List<(VmName Vm, Queue<VmName> Open)>();
        var depth = new Dictionary<VmName, int>();
        foreach (var first in rules.Ordered.Where(visited.Add))
        {
            Enter(first);
            while (path is [.., var (vm, open)])
            {
                if (!open.TryDequeue(out var next))
                {
                    depth.Remove(vm);
                    path.RemoveAt(path.Count - 1);
                }
                else if (visited.Add(next)) Enter(next);
                else if (depth.TryGetValue(next, out var from) && reported.Add(vm))
                    yield return new(vm, "after", $"a cycle: {vm} after {Names(from)}", "no cycle", "none of these VMs could start first");
            }
        }

        void Enter(VmName vm)
        {
            depth[vm] = path.Count;
            path.Add((vm, new(rules.After(vm))));
        }

        string Names(int from)
        {
            var count = path.Count - from;
            var names = string.Join(" after ", path.GetRange(from, Math.Min(count, MaxNames)).Select(step => step.Vm));
            return count > MaxNames ? $"{names} and {count - MaxNames} more" : names;
        }
    }
}

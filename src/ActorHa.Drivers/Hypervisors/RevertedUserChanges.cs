using System.Collections.Concurrent;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>Keeps <see cref="VmDescription.Undone"/> for each VM.</summary>
internal sealed class RevertedUserChanges
{
    private readonly ConcurrentDictionary<VmName, UndoneChange> _newest = new();
    private int _count;

    public void Note(VmName vm, string text) => _newest[vm] = new(Interlocked.Increment(ref _count), PlainText.Short(text));

    public UndoneChange? Of(VmName vm) => _newest.GetValueOrDefault(vm);
}

using ActorHa.Core;

namespace ActorHa.World;

/// <summary>A disk of which each host has its own under the same name, such as a local file or a ZFS volume.</summary>
public sealed class SimNamesake
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(250);

    private readonly WorldModel _world;
    private readonly bool _hasId;
    private SimMember? _lastWriter, _writerBefore;

    /// <param name="world">The world.</param>
    /// <param name="name">The disk in a definition.</param>
    /// <param name="hasId">The drivers find an ID for it.</param>
    public SimNamesake(WorldModel world, string name, bool hasId)
    {
        (_world, Name, _hasId, Audit) = (world, name, hasId, new(world, name));
        world.Time.After(Step, Tick);
    }

    /// <summary>The disk in a definition.</summary>
    public string Name { get; }

    /// <summary>It is one device after all, which has no ID.</summary>
    public bool IsShared { get; init; }

    /// <summary>It is below a mount point that the drivers know. They cannot tell that any other missing disk exists.</summary>
    public bool IsOnMount { get; init; }

    internal DiskCopyAudit Audit { get; }

    /// <summary>Whether the newest writes are on this host's own disk.</summary>
    internal bool WasLastWrittenOn(SimMember host) => _lastWriter == host;

    /// <summary>What a host's drivers find out about it.</summary>
    internal DiskFacts Describe(SimMember host, DiskFacts facts) => _hasId
        ? facts with { Identities = facts.Identities.Add(new(Name, $"{Name} of {host.Name}", IsExact: true)) }
        : facts with { Doubts = facts.Doubts.Add(new(Name, "is a device without an identity", Remedy: null)) };

    /// <summary>The same while the host lacks its storage.</summary>
    internal DiskFacts DescribeMissing(DiskFacts facts) => facts with
    {
        Missing = facts.Missing.Union(new([Name])),
        Unmounted = IsOnMount ? facts.Unmounted.Union(new([Name])) : facts.Unmounted,
    };

    private void Tick()
    {
        foreach (var host in _world.Hosts.Where(host => host.Machine.Runs && !IsShared))
        {
            var process = host.Machine.Processes.Find(process => process.Guest.IsExecuting && _world.Storage.DisksOf(process).Has(Name));
            if (process is null) continue;
            // What a process without permission has written to a local disk is given up with it (docs/internals/safety.md).
            var isStray = _world.Journal.State is var s && s.HasStray(process.Vm) && s.Vm(process.Vm).Stray!.Host == host.Name;

            // Writes under maintenance or in observe mode stay the newest, also if their process is stopped afterwards.
            if (_lastWriter == host && (s.IsObserving || s.Maintenance is not null) && s.Vm(process.Vm).Storage?.Host == host.Name)
                _writerBefore = null;
            if (isStray && _lastWriter == host) _lastWriter = _writerBefore ?? host;
            if (isStray || _lastWriter == host) continue;
            if (_lastWriter is not null) Audit.WroteToAnOldCopy(host, process);
            else if (process.Definition.Length == 0) Audit.OnlyItsAgentSees(host, process);
            (_writerBefore, _lastWriter) = (_lastWriter, host);
        }
        Audit.Tick(Step, areAlike: false);
        _world.Time.After(Step, Tick);
    }
}

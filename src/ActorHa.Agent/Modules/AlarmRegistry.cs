using ActorHa.Ports.Api;

namespace ActorHa.Agent.Modules;

/// <summary>Where the alarms of a source appear.</summary>
[Flags]
public enum AlarmTargets
{
    /// <summary>This member's status.</summary>
    Status = 1,

    /// <summary>Mail, webhooks and commands.</summary>
    Notifications = 2,

    /// <summary>The log, once when an alarm begins and once when it ends.</summary>
    Log = 4,

    /// <summary>The other members, which show it as well.</summary>
    Peers = 8,

    /// <summary>No target, but a mark: the source has the alarms of other members.</summary>
    FromPeers = 16,

    /// <summary>The usual targets.</summary>
    People = Status | Notifications,
}

/// <summary>Collects the alarms of all modules. Sources are added while the agent is composed; any thread may read them.</summary>
public sealed class AlarmRegistry
{
    private volatile (Func<IEnumerable<AlarmDto>> Read, AlarmTargets Targets)[] _sources = [];

    /// <summary>Adds a source. Alarms are listed in the order of their sources.</summary>
    public void Add(Func<IEnumerable<AlarmDto>> source, AlarmTargets targets = AlarmTargets.People) =>
        _sources = [.. _sources, (source, targets)];

    /// <summary>Adds a source whose alarms are listed before all others.</summary>
    public void AddFirst(Func<IEnumerable<AlarmDto>> source) => _sources = [(source, AlarmTargets.People), .. _sources];

    /// <summary>The current alarms for a target, each once: a member may report what others also see of it.</summary>
    public IEnumerable<AlarmDto> For(AlarmTargets target) =>
        _sources.Where(source => source.Targets.HasFlag(target)).SelectMany(source => source.Read()).Distinct();

    /// <summary>The same without the alarms of other members.</summary>
    public IEnumerable<AlarmDto> OwnFor(AlarmTargets target) => _sources
        .Where(source => source.Targets.HasFlag(target) && !source.Targets.HasFlag(AlarmTargets.FromPeers))
        .SelectMany(source => source.Read());
}

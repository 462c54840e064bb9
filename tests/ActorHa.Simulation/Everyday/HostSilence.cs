using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation.Everyday;

/// <summary>Counts one host's boots, and the times at which the manual lets it be fenced.</summary>
internal sealed class HostSilence(SimMember host, double suspectAfter)
{
    private const double IsolationLimit = 120;

    /// <summary>Its last second is the challenge, and the looks are half a second apart.</summary>
    private const double Slack = 2;

    private BootId? _boot;
    private double _silentFor, _isolatedFor;
    private bool _isCounted;

    /// <summary>It was cut before its silence had lasted, so the rest of that silence excuses no fence.</summary>
    private bool _wasCutShort;

    /// <summary>Takes one look at the host.</summary>
    public void Note(bool isHeard, bool hasLink, double step, HostOutcome outcome)
    {
        if (_boot is not null && _boot != host.Machine.Boot) outcome.Boots++;
        _boot = host.Machine.Boot;
        _wasCutShort = !isHeard && (_wasCutShort || (host.Machine.CutByFence && !_isCounted));

        // The silence counts from the agent's last heartbeat. Until its etcd is silent too, the host is only spared.
        _silentFor = (isHeard && host.Mind is not null) || _wasCutShort ? 0 : _silentFor + step;
        _isolatedFor = hasLink ? 0 : _isolatedFor + step;

        var hasLostPower = host.Machine is { Powered: false, CutByFence: false };
        var isSilent = !isHeard && _silentFor >= suspectAfter - Slack;
        var mayBeFenced = hasLostPower || isSilent || _isolatedFor >= IsolationLimit - Slack;
        if (mayBeFenced && !_isCounted) outcome.Silences++;
        _isCounted = mayBeFenced;
    }
}

using System.Globalization;
using System.Text.RegularExpressions;
using ActorHa.Agent.Notifications;
using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation.Watching;

/// <summary>
/// The downtime that a failover's record and its message state is within two seconds of the time from the host's failure to the guest's
/// start. It is judged where the host failed at one stroke, and where the start could be recorded at once.
/// </summary>
internal sealed partial class DowntimeCheck : ISiteCheck
{
    private const double Tolerance = 2;

    private readonly WorldModel _world;

    /// <summary>When the joined boot of each host last ran and was heard; null if something else was wrong by then.</summary>
    private readonly Dictionary<MemberName, Instant?> _heardAt = [];

    /// <summary>The guests that were lost with a host and have not run since, and when that was.</summary>
    private readonly Dictionary<VmName, Instant> _lostAt = [];

    /// <summary>The true downtime of each guest that is back, until it is down again or has moved.</summary>
    private readonly Dictionary<VmName, double> _downtimes = [];

    private readonly Dictionary<MemberName, List<VmName>> _ran = [];
    private readonly List<JournalEntry> _entries = [];
    private readonly Instant[] _hinderedAt;
    private readonly Instant[] _unheardAt;
    private JournalEntry? _proof;

    public DowntimeCheck(WorldModel world, SiteMail mail)
    {
        (_world, _hinderedAt, _unheardAt) = (world, new Instant[world.Size], new Instant[world.Size]);
        mail.OnNotice += CheckMessage;
    }

    public void Read(JournalEntry entry)
    {
        _entries.Add(entry);
        foreach (var e in entry.Events)
        {
            if (e is HostFenced fenced) NoteProof(fenced.Host, entry);
            if (e is VmStarting starting && !_lostAt.ContainsKey(starting.Vm)) _downtimes.Remove(starting.Vm);
            if (e is VmActive active && _lostAt.Remove(active.Vm, out var lost)) CheckRecord(active.Vm, lost, _world.Member(entry.Who));
        }
    }

    public void Look()
    {
        var now = _world.Time.Now;
        foreach (var host in _world.Hosts)
        {
            if (!_world.CanRecord(host)) _hinderedAt[host.Number] = now;
            var others = _world.Members.Remove(host);
            var isHeard = host.IsUp && others.Any(other => _world.Carries(host, other));
            if (!isHeard) _unheardAt[host.Number] = now;
            if (!isHeard || _world.Journal.State.Host(host.Name).Boot != host.Machine.Boot) continue;

            var isSteady = (now - _unheardAt[host.Number]).TotalSeconds > Tolerance;
            var isPlain = host.HasWorkingAgent && !_world.Network.AnyTrouble && others.All(other => Hears(other, host));
            _heardAt[host.Name] = isSteady && isPlain ? now : null;
            var executing = host.Machine.Processes.Where(process => process.Guest.IsExecuting).Select(process => process.Vm);
            _ran[host.Name] = [.. executing.Where(IsLeftRunning)];
        }
        foreach (var vm in _downtimes.Keys.Where(HasLeftItsHost).ToList()) _downtimes.Remove(vm);
    }

    private bool HasLeftItsHost(VmName vm) => _world.HostOf(vm)?.Name != _world.Starts.FindLast(start => start.Vm == vm).Host;

    private bool Hears(SimMember member, SimMember host) => member.HasWorkingAgent && _world.Carries(host, member);

    /// <summary>The downtime of a guest that was being stopped counts from that order.</summary>
    private bool IsLeftRunning(VmName vm) => _world.Journal.State.PhaseOf(vm) == VmPhase.Active;

    private void NoteProof(MemberName host, JournalEntry entry)
    {
        _proof = entry;

        // A guest that is lost a second time before it runs belongs to two failovers.
        _lostAt.Clear();
        if (_heardAt.GetValueOrDefault(host) is not { } heard) return;

        // It was back for a moment between two looks, or has booted without joining.
        if ((_world.Member(host).LastSignAt - heard).TotalSeconds > Tolerance) return;

        // A machine that has hung gets the last heartbeat from its network card when it wakes.
        if (_world.Members.Any(member => member.Machine.WokeAt > heard)) return;
        foreach (var vm in _ran[host]) _lostAt[vm] = heard;
    }

    private void CheckRecord(VmName vm, Instant lost, SimMember host)
    {
        var started = _world.Starts.FindLast(start => start.Vm == vm).At;
        var areClocksRight = _world.Members.All(member => member.Machine.WallError == TimeSpan.Zero);
        if (started < lost || _hinderedAt[host.Number] >= started || !areClocksRight) return;

        if (PastFailover.Read(_proof!, _entries, _world.Journal.State.Config.Timers) is not { IsExact: true } failover) return;
        if (failover.Vms.FirstOrDefault(start => start.Vm == vm)?.Running is not { } stated) return;
        Compare(vm, stated.TotalSeconds, _downtimes[vm] = (started - lost).TotalSeconds, "the failover's record");
    }

    private void CheckMessage(Notice notice)
    {
        foreach (Match stated in StatedTime().Matches(notice.Text))
        {
            // A late message may be about an earlier outage, so only the first one is judged.
            var vm = new VmName(stated.Groups["vm"].Value);
            var isFirstOutage = _world.Starts.Count(start => start.Vm == vm) == 2;
            if (!isFirstOutage || !_downtimes.TryGetValue(vm, out var downtime)) continue;
            Compare(vm, double.Parse(stated.Groups["seconds"].Value, CultureInfo.InvariantCulture), downtime, "a message");
        }
    }

    private void Compare(VmName vm, double stated, double downtime, string where)
    {
        // The simulated clocks run up to 0.4 % fast or slow, a hundred times more than real ones.
        var drift = downtime * _world.Members.Max(member => Math.Abs(member.Machine.ClockRate - 1));
        if (Math.Abs(stated - downtime) > Tolerance + drift)
            _world.Audit.Breach("downtime", $"{vm} was down for {downtime:0.0} s, and {where} says {stated:0.0} s");
    }

    [GeneratedRegex(@"(?<vm>[\w-]+) runs on [\w-]+ after (?<seconds>[\d.]+) s")]
    private static partial Regex StatedTime();
}

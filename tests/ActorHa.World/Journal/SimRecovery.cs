using ActorHa.Core;

namespace ActorHa.World;

/// <summary>
/// <c>actorha cluster recover</c>, <c>member remove --force</c>, and the replacement of lost members. The decisions are those that ship;
/// the steps are in the order of the command line's.
/// </summary>
public sealed class SimRecovery(WorldModel world)
{
    private const string Operator = "operator";
    private static readonly TimeSpan Preparing = TimeSpan.FromSeconds(4), Listening = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Restarting = TimeSpan.FromSeconds(3), LookAtCertificates = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan KeepsRecords = TimeSpan.FromSeconds(1);

    private SimMember? _lastHost;

    /// <summary>Whether a host has recovered the cluster.</summary>
    public bool HasHappened => _lastHost is not null;

    /// <summary>The recovered host has replaced its secrets, as <c>member replace</c> does.</summary>
    public bool HasNewSecrets { get; set; }

    /// <summary>Runs the command, which takes about ten seconds.</summary>
    /// <param name="host">Where it is typed.</param>
    /// <param name="copyEndsAt">The newest entry in that host's own etcd; null = it has all.</param>
    /// <param name="confirmsWitness">The operator also types the witness's name.</param>
    public void Recover(SimMember host, int? copyEndsAt = null, bool confirmsWitness = true)
    {
        if (IsRefused(host, readsPower: true)) return;
        var (head, state) = world.Journal.CopyWithout(world.Journal.Count - (copyEndsAt ?? world.Journal.Count));
        var view = new View { Self = host.Name, Run = host.Run, Boot = host.Machine.Boot, Keys = host.Secrets, Wall = world.Wall };
        if (IsRefused(host, LastHost.WhyNot(state, view))) return;
        var first = LastHost.Recover(state, head, host.Seen, view, Operator, confirmsWitness);
        var boot = host.Machine.Boot;
        void Later(TimeSpan time, Action step) => world.Time.After(time, () =>
        {
            if (host.Machine.Runs && host.Machine.Boot == boot) step();
        });

        Later(Preparing, () => host.CrashAgent(Listening + Restarting));
        Later(Preparing + Listening, () =>
        {
            if (IsRefused(host, readsPower: true)) return;
            var former = world.Journal.Recover(host, first);
            foreach (var lost in world.Members.Remove(host)) lost.Journal = former;
            _lastHost = host;
        });
    }

    /// <summary>The machine leaves without any confirmation. Its guests keep running, and so does an armed watchdog.</summary>
    public void Leave(SimMember member)
    {
        if (IsRefused(member, readsPower: false)) return;
        if (member.Watchdog.Runs)
        {
            world.Say(member.Name.Value, "refused: its watchdog's timer runs, and nobody would feed it");
            return;
        }
        world.Say(member.Name.Value, "leaves the cluster by force");
        (member.IsInstalled, member.EtcdUp) = (false, false);
        member.KillAgent();
    }

    /// <summary>A lost machine leaves the former cluster, and joins the recovered one.</summary>
    public void Replace(SimMember member)
    {
        world.Say(member.Name.Value, "joins as a replacement");
        member.KillAgent();
        (member.Journal, member.Seen, member.OtherAuthority) = (world.Journal, null, []);
        if (_lastHost is not null) member.Secrets.CopyFrom(_lastHost.Secrets);
        member.Machine.PowerOn();
        member.StartAgent();
    }

    internal bool HaveOtherSecrets(SimMember one, SimMember other) => HasNewSecrets && one.Journal != other.Journal;

    /// <summary>An agent looks at the certificates of the hosts that it does not hear.</summary>
    internal void Started(SimMember member)
    {
        if (member.Journal == world.Journal) return;
        member.Every(() => KeepsRecords, () => member.OtherAuthority = member.Mind!.View.OtherAuthority);
        member.Every(() => LookAtCertificates, () => member.Tell(new OtherAuthoritySeen(
            [.. world.Hosts.Where(host => HaveOtherSecrets(member, host) && IsHeard(member, host)).Select(host => host.Name)])));
    }

    private bool IsHeard(SimMember by, SimMember other) =>
        other.Machine is { Runs: true, Booted: true } && world.Network.Linked(by, other);

    private bool IsRefused(SimMember member, bool readsPower)
    {
        if (member.Machine is not { Runs: true, Booted: true }) return true;
        var heard = world.Members.Remove(member).Where(other => IsHeard(member, other));
        var poweredOn = world.Hosts.Remove(member).Where(host => readsPower && host.Machine is { Powered: true, BmcIsDead: false });
        return IsRefused(member, LastHost.WhyNotAlone([.. heard.Select(m => m.Name)], [.. poweredOn.Select(m => m.Name)]));
    }

    private bool IsRefused(SimMember member, string? why)
    {
        if (why is not null) world.Say(member.Name.Value, $"refused: {why}");
        return why is not null;
    }
}

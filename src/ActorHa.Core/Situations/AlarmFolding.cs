using static ActorHa.Core.AlarmKind;

namespace ActorHa.Core;

/// <summary>
/// The fixed list of alarms that a headline explains. The views fold them under it. Of these, the alarms that state the cause are sent,
/// and those that only follow from it are held back. An alarm that is not listed here is always shown and sent.
/// </summary>
public static class AlarmFolding
{
    private static readonly AlarmKind[] OfAbsence = [EtcdSilent, NotInSite, LinkBroken, NotProtected];

    /// <summary>The alarms whose notification tells a person of this cause.</summary>
    public static IReadOnlyList<AlarmKind> Stating(SituationKind cause) => cause switch
    {
        SituationKind.Excluded => [ReadOnly, Certificate],
        SituationKind.NoMajority => [NotQuorate],
        SituationKind.HostLost or SituationKind.HostOff or SituationKind.Recovered => [NoTolerance],
        SituationKind.NoProxmoxQuorum => [ProxmoxQuorum],
        _ => [],
    };

    /// <summary>The alarms that only follow from this cause.</summary>
    public static IReadOnlyList<AlarmKind> Following(SituationKind cause) => cause switch
    {
        SituationKind.Excluded => [.. OfAbsence, NotQuorate, HeartbeatKey, NoTolerance, Brake, Deaf, VmWaits, ProxmoxQuorum],
        SituationKind.NoMajority => [.. OfAbsence, ProxmoxQuorum],
        SituationKind.BootWait => [.. OfAbsence, NoTolerance, NothingToRecover, VmWaits, ProxmoxQuorum],
        SituationKind.HostLost => [.. OfAbsence, NotProvenOff, TwoProofs, Brake, NothingToRecover, ProxmoxQuorum],
        SituationKind.HostOff or SituationKind.Recovered => OfAbsence,
        SituationKind.NoProxmoxQuorum => [VmWaits],
        _ => [],
    };

    /// <summary>Whether the headline explains an alarm.</summary>
    /// <param name="cause">The headline's cause.</param>
    /// <param name="alarm">The kind of the alarm.</param>
    /// <param name="isOfSubject">The alarm is about a member or a guest that the headline is about.</param>
    public static bool Explains(SituationKind cause, AlarmKind alarm, bool isOfSubject)
    {
        if (!Stating(cause).Contains(alarm) && !Following(cause).Contains(alarm)) return false;

        // These two are about the member that is left, and nothing that an excluded machine says of the others is current.
        return isOfSubject || alarm is NotQuorate or ProxmoxQuorum || cause == SituationKind.Excluded;
    }
}

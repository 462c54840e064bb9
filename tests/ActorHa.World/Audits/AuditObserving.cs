namespace ActorHa.World;

public sealed partial class Audit
{
    /// <summary>
    /// I9: nothing is switched, started or stopped in observe mode. A host that has not said yet that it has given its VMs back may not
    /// know of it, and a journal that was put back may say "observe" to members that have read on.
    /// </summary>
    internal void Acts(SimMember by, string what)
    {
        Checks++;
        if (world.Journal.State.Observation is not { } observation || observation.GivingBack.Contains(by.Name)) return;
        if (_lostAt == default) Breach("I9", $"{by.Name} {what} in observe mode");
    }
}

using ActorHa.Snmp;

namespace ActorHa.Drivers.Fencing.ModularServer;

/// <summary>Whether the user may write, as far as it can be known without switching.</summary>
internal enum SnmpWriteAccess
{
    /// <summary>The chassis has accepted a harmless write.</summary>
    Yes,

    /// <summary>The chassis has refused this user's write.</summary>
    No,

    /// <summary>The check was inconclusive.</summary>
    NotKnown,
}

/// <summary>
/// Tests the SNMP user's write access by writing the identify lamp's present value back. The lamp is in the same table as the power, and
/// needs the same permission. Without this test, a read-only user would be noticed only at the first fence.
/// </summary>
internal sealed class SnmpWriteAccessCheck(ModularServerChassis chassis, int slot)
{
    public async Task<(SnmpWriteAccess May, string Said)> RunAsync(TimeSpan timeout, CancellationToken cancel)
    {
        var lamp = ModularServerMib.IdentifyLamp(slot);
        var read = await chassis.Manager.GetAsync([lamp], timeout, cancel);
        // Write only if the lamp is off. A lamp that somebody has lit stays lit, and an unexpected value is not sent back.
        if (read is not SnmpAnswer.Response { Error: SnmpError.None, Binds: [{ Value: SnmpValue.Integer { Number: 0 } off }] })
            return (SnmpWriteAccess.NotKnown, "whether the user may write is not known");
        var answer = await chassis.Manager.SetAsync([new VarBind(lamp, off)], null, timeout, cancel: cancel);
        return answer switch
        {
            SnmpAnswer.Response { Error: SnmpError.None } => (SnmpWriteAccess.Yes, ""),
            // NotWritable does not count, because it may apply only to the lamp.
            SnmpAnswer.Response { Error: SnmpError.NoAccess or SnmpError.AuthorizationError } =>
                (SnmpWriteAccess.No, $"the user {chassis.Options.User} may read but not write: it cannot switch this slot"),
            _ => (SnmpWriteAccess.NotKnown, $"whether the user may write is not known ({ModularServerMib.Why(answer)})"),
        };
    }
}

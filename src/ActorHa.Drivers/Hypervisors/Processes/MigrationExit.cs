namespace ActorHa.Drivers.Hypervisors.Processes;

/// <summary>Whether the guest of a process that has ended has left by a migration. A higher value includes the lower ones.</summary>
internal enum MigrationExit
{
    /// <summary>The guest was not migrated.</summary>
    None,

    /// <summary>A migration cannot be ruled out, or ActorHa itself has migrated the guest.</summary>
    Possible,

    /// <summary>See <see cref="Ports.VmNotice.WasMigrated"/>.</summary>
    Migrated,
}

using static ActorHa.Drivers.Hypervisors.Libvirt.LibvirtCalls;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>Why a guest does not run, as far as that decides who may resume it.</summary>
internal enum DomainPauseReason
{
    /// <summary>The guest is running, is shut off, or is paused for a reason that resuming does not remove.</summary>
    None,

    /// <summary><c>virsh suspend</c>, a revert to a paused snapshot, or a migration that was told to leave it paused.</summary>
    ByUser,

    /// <summary>The guest is being migrated, or another host may have it.</summary>
    ForMigration,

    /// <summary>A disk has failed, or is full.</summary>
    ForIoError,

    /// <summary>The guest has suspended itself to memory.</summary>
    Sleeps,
}

// Pauses, saved memory and migration.
internal sealed partial class LibvirtDomainRef
{
    // virDomainState, virDomainPausedReason
    private const int Paused = 3, PmSuspended = 7;
    private const int PausedByUser = 1, PausedForMigration = 2, PausedForIoError = 5, PausedFromSnapshot = 7;

    // VIR_DOMAIN_SAVE_RUNNING
    private const uint ResumesRunning = 2;

    // VIR_DOMAIN_METADATA_ELEMENT, VIR_DOMAIN_AFFECT_LIVE
    private const int MetadataElement = 2, WhileRunning = 1;

    // virDomainMigrateFlags
    private const uint Live = 1, PeerToPeer = 2, Tunnelled = 4, StaysPaused = 32, AutoConverge = 8192;

    // struct _virDomainJobInfo: a type, two times, and three counters each for all data, memory and files.
    private const int JobInfoWords = 12, DataTotal = 3, DataProcessed = 4, DataRemaining = 5;

    internal DomainPauseReason Pause
    {
        get
        {
            Check(virDomainGetState(handle, out var state, out var reason, 0));
            return (state, reason) switch
            {
                (Paused, PausedByUser or PausedFromSnapshot) => DomainPauseReason.ByUser,
                (Paused, PausedForMigration) => DomainPauseReason.ForMigration,
                (Paused, PausedForIoError) => DomainPauseReason.ForIoError,
                (PmSuspended, _) => DomainPauseReason.Sleeps,
                _ => DomainPauseReason.None,
            };
        }
    }

    /// <summary>Whether <c>virsh start</c> would restore memory from <c>virsh managedsave</c>.</summary>
    internal bool HasSavedMemory => Check(virDomainHasManagedSaveImage(handle, 0)) == 1;

    /// <summary>Starts the domain from its definition or its saved memory, and returns when it runs.</summary>
    internal void Start() => Check(virDomainCreate(handle));

    internal void Resume() => Check(virDomainResume(handle));

    /// <summary>libvirt's own calls to the guest agent have no timeout, and would wait for ever for a guest that hangs.</summary>
    internal void PingGuestAgent(int seconds) => Text(virDomainQemuAgentCommand(handle, """{"execute":"guest-ping"}""", seconds, 0));

    internal void WakeUp() => Check(virDomainPMWakeup(handle, 0));

    /// <summary>Sets the running domain's metadata element of one namespace.</summary>
    internal void SetLiveMetadata(string xml, string prefix, string uri) =>
        Check(virDomainSetMetadata(handle, MetadataElement, xml, prefix, uri, WhileRunning));

    internal void RemoveSavedMemory() => Check(virDomainManagedSaveRemove(handle, 0));

    /// <summary>Changes the domain that its saved memory is restored into. libvirt refuses what the guest would notice.</summary>
    internal void ChangeSavedDomain(Func<string, string> change) =>
        Check(virDomainManagedSaveDefineXML(handle, change(Text(virDomainManagedSaveGetXMLDesc(handle, WithSecrets))), ResumesRunning));

    /// <summary>
    /// Migrates the domain to another daemon, and blocks until the end. On success the local process has exited, and the guest is paused on
    /// the target.
    /// </summary>
    internal void Migrate(string uri) =>
        Check(virDomainMigrateToURI3(handle, uri, 0, 0, Live | PeerToPeer | Tunnelled | StaysPaused | AutoConverge));

    /// <summary>How many percent its job has copied; null if it has copied nothing.</summary>
    internal unsafe int? JobProgress()
    {
        var info = stackalloc ulong[JobInfoWords];
        Check(virDomainGetJobInfo(handle, info));
        var total = info[DataTotal];
        return total == 0 || info[DataProcessed] == 0 ? null : (int)(100 * (total - Math.Min(total, info[DataRemaining])) / total);
    }

    internal void AbortJob() => Check(virDomainAbortJob(handle));
}

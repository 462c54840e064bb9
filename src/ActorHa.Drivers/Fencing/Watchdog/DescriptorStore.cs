using Microsoft.Win32.SafeHandles;

namespace ActorHa.Drivers.Fencing.Watchdog;

/// <summary>
/// Keeps one open watchdog in systemd's file descriptor store. The kernel feeds a watchdog when its last descriptor is closed, so with a
/// copy in systemd the agent's end does not delay the reset. The device cannot be opened twice, so the next agent must use that copy.
/// Not thread-safe.
/// </summary>
public sealed class DescriptorStore
{
    private const string AgentUnit = "actorha-agent.service";

    /// <summary>systemd empties the store of a stopped unit to which no other unit refers. This one does, also during a shutdown.</summary>
    private const string ReferringUnit = "actorha-watchdog.service";

    /// <summary>SD_LISTEN_FDS_START of sd_listen_fds(3).</summary>
    private const int FirstInherited = 3;

    /// <summary>Well below the shortest timeout, because the timer is not fed during this wait.</summary>
    private static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(2);

    private readonly ISystemdCalls _systemd;
    private Stored? _stored;

    internal DescriptorStore(ISystemdCalls systemd, string inheritedName = "", SafeFileHandle? inherited = null)
    {
        _systemd = systemd;
        if (inherited is not null) _stored = new(inheritedName, inherited, AskSystemd());
    }

    /// <summary>
    /// Takes what systemd has passed to this process. Call it once, before any child is started, which would inherit the device.
    /// </summary>
    /// <returns>Null without a store that can outlast a stop: FDSTORE and FileDescriptorStorePreserve both need systemd 254.</returns>
    public static DescriptorStore? OfThisProcess()
    {
        if (Variable("FDSTORE") == "" || Variable("NOTIFY_SOCKET") == "") return null;
        var hasInherited = Variable("LISTEN_PID") == $"{Environment.ProcessId}" && Variable("LISTEN_FDS") == "1";
        var inherited = hasInherited ? SystemdCalls.Adopt(FirstInherited) : null;
        return new(new SystemdCalls(Variable("NOTIFY_SOCKET")), Variable("LISTEN_FDNAMES"), inherited);

        static string Variable(string name) => Environment.GetEnvironmentVariable(name) ?? "";
    }

    /// <summary>This process's copy of the stored descriptor, which the caller must not close.</summary>
    internal SafeFileHandle? Find(string device) => _stored?.Name == device ? _stored.Descriptor : null;

    /// <summary>Stores the descriptor if there is room. <see cref="Find"/> tells whether it now belongs to the store.</summary>
    /// <returns>Whether systemd has confirmed that it holds the descriptor, and keeps it however this process ends.</returns>
    internal bool Keep(string device, SafeFileHandle descriptor)
    {
        if (_stored is null && _systemd.Notify($"FDSTORE=1\nFDNAME={device}\nFDPOLL=0", descriptor))
            _stored = new(device, descriptor, AskSystemd());
        if (_stored?.Name != device) return false;
        return _stored.Units.Wait(AnswerWithin) && Confirms(_stored.Units.Result);
    }

    /// <summary>Tells systemd to close its copy. If that could be sent, this process's copy belongs to the caller again.</summary>
    internal bool Remove(string device)
    {
        if (!_systemd.Notify($"FDSTOREREMOVE=1\nFDNAME={device}", null)) return false;
        _stored = null;
        return true;
    }

    private Task<string?> AskSystemd() => _systemd.ShowAsync(
        ["--property=Id,ActiveState,MainPID,NFileDescriptorStore,FileDescriptorStorePreserve", AgentUnit, ReferringUnit]);

    private static bool Confirms(string? shown)
    {
        var units = (shown ?? "").Split("\n\n").Select(unit => unit.Split('\n').ToHashSet()).ToList();
        return Has($"Id={AgentUnit}", $"MainPID={Environment.ProcessId}", "NFileDescriptorStore=1", "FileDescriptorStorePreserve=yes")
            && Has($"Id={ReferringUnit}", "ActiveState=active");

        bool Has(params string[] properties) => units.Exists(unit => unit.IsSupersetOf(properties));
    }

    /// <summary>A descriptor, its name in the store, and what systemd has said of both units since it got the descriptor.</summary>
    private sealed record Stored(string Name, SafeFileHandle Descriptor, Task<string?> Units);
}

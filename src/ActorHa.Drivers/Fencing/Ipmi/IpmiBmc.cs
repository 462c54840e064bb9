using System.Diagnostics;
using ActorHa.Core;
using ActorHa.Drivers.Fencing.FenceAgent;
using ActorHa.Ports;

namespace ActorHa.Drivers.Fencing.Ipmi;

/// <summary>
/// A host's BMC, reached by IPMI 2.0. The commands are raw ones, because ipmitool's own <c>power status</c> does not check the length of
/// the answer, and would call an empty one "off".
/// </summary>
internal sealed class IpmiBmc(IpmiOptions options, string address, string password, TimeProvider time) : IFenceDevice
{
    /// <summary>Get Chassis Status, Chassis Control, and Get System GUID.</summary>
    private const string GetStatus = "raw 0 1\n", PowerDown = "raw 0 2 0\n", PowerUp = "raw 0 2 1\n", GetGuid = "raw 6 0x37\n";

    /// <summary>The completion code with which some BMCs answer a command for the state that they are in.</summary>
    private const string NotInPresentState = "rsp=0xd5";

    /// <summary>ipmitool logs this for a command that the BMC has carried out.</summary>
    private const string Answer = "RAW RSP";

    private readonly IpmiTool _tool = new(options, address, password, time);
    private readonly FenceDeviceGate _sessions = new();
    private readonly PasswordHint _hint = new([password]);
    private volatile HostHardware? _host;
    private volatile IReadOnlyList<string> _others = [];

    /// <summary>The host's UUID, once the BMC has shown it as its GUID.</summary>
    private volatile string? _shownUuid;

    public string Name => $"ipmi {address}";

    public void Expect(HostHardware? hardware, Incarnation boot) => _host = hardware;

    public void Exclude(IReadOnlyList<string> uuids) => _others = uuids;

    public async Task<PowerReading> ReadAsync(TimeSpan patience, CancellationToken cancel) =>
        ReadingOf(await AskAsync(GetStatus, patience, cancel));

    public SwitchStamp? Stamp() => new FenceAgentStamp(time.GetTimestamp());

    public void NameOrder(string order) => _tool.Pause.NameOrder(order);

    public Task<SwitchAnswer> ForceOffAsync(SwitchStamp? stamp, TimeSpan patience, CancellationToken cancel) =>
        FenceAgentStamp.WithinAsync(stamp, time, mayBegin => SwitchAsync(on: false, () => mayBegin() ? PowerDown : null, patience, cancel));

    public Task<SwitchAnswer> PowerOnAsync(TimeSpan patience, CancellationToken cancel) =>
        SwitchAsync(on: true, () => PowerUp, patience, cancel);

    public async Task<ProtectionCheck> CheckAsync(IReadOnlyList<string> hostMacs, TimeSpan patience, CancellationToken cancel)
    {
        var began = Stopwatch.GetTimestamp();
        // ipmitool goes on after a command that fails, and Get System GUID is optional.
        var run = await AskAsync(options.ChecksGuid ? GetGuid + GetStatus : GetStatus, patience, cancel);
        var roundTrip = Stopwatch.GetElapsedTime(began);
        var reading = ReadingOf(run);
        var failed = new ProtectionCheck(false, reading.Detail, roundTrip);
        if (reading.Power == Power.Unknown) return IpmiTool.IsUnanswered(run) ? failed : _hint.AddTo(failed);
        if (_host is not { } host) return new(false, $"{reading.Detail}; the host has not described its hardware yet", roundTrip);

        var guid = Answers(run).Find(answer => answer.Length == 16) ?? new byte[16];
        if (_others.Any(other => IsGuidOf(guid, other) == true))
            return new(false, $"{Name}: its system GUID {new Guid(guid)} is another member's: correct the plug", roundTrip, Wrong: true);

        var isOwn = IsGuidOf(guid, host.Uuid);
        if (isOwn == true) _shownUuid = host.Uuid;
        var evidence = isOwn switch
        {
            true => "the BMC has the host's UUID",
            false => $"its system GUID is {new Guid(guid)}, but the host's UUID is {host.Uuid}, so it counts only by a drill",
            null => "no GUID shows that it is this host's BMC, so it counts only by a drill",
        };
        return new(reading.Power == Power.On, $"{reading.Detail}; {evidence}", roundTrip)
        {
            Shown = reading.Power,
            IdentifiesHost = isOwn == true,
            ForeignGuid = isOwn switch
            {
                false => $"{new Guid(guid)}",
                // One lost answer must not disarm a BMC that has identified this host.
                null when _shownUuid != host.Uuid => Bmcs.NoGuid,
                _ => null,
            },
            Warning = PowerRestorePolicy.WarningOfIpmi(Name, Answers(run)[^1][0]),
        };
    }

    /// <summary>Runs the ordinary check, which only reads.</summary>
    public Task<ProtectionCheck> InspectAsync(IReadOnlyList<string> hostMacs, TimeSpan patience, CancellationToken cancel) =>
        CheckAsync(hostMacs, patience, cancel);

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    /// <summary>Why the BMC cannot be read; null if it can.</summary>
    internal async Task<FenceDeviceFault?> WhyNoAnswerAsync(TimeSpan timeout, CancellationToken cancel)
    {
        var run = await AskAsync(GetStatus, timeout, cancel);
        var reading = ReadingOf(run);
        return reading.Power == Power.Unknown ? new(reading.Detail, MayBePassword: !IpmiTool.IsUnanswered(run)) : null;
    }

    /// <summary>Null if either has only a placeholder. BMCs use the byte order of SMBIOS, of RFC 4122, or of IPMI itself.</summary>
    private static bool? IsGuidOf(byte[] guid, string machine)
    {
        if (guid.Distinct().Count() == 1 || !Guid.TryParse(machine, out var uuid)) return null;
        Guid[] readings = [new(guid), new(guid, bigEndian: true), new([.. Enumerable.Reverse(guid)], bigEndian: true)];
        return readings.Contains(uuid);
    }

    /// <summary>The data of each answer. ipmitool prints up to 16 bytes on a line.</summary>
    private static List<byte[]> Answers(FenceProgramRun run) =>
    [
        .. from line in run.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
        let digits = line.Replace(" ", "", StringComparison.Ordinal)
        select digits.Length % 2 == 0 && digits.All(char.IsAsciiHexDigit) ? Convert.FromHexString(digits) : [],
    ];

    private static bool ChassisSays(FenceProgramRun run, string text) =>
        IpmiTool.OfChassisCommand(run.Errors).Contains(text, StringComparison.Ordinal);

    private PowerReading ReadingOf(FenceProgramRun run)
    {
        if (!ChassisSays(run, Answer)) return PowerReading.Unknown($"{Name}: {_tool.WhyFailed(run)}");
        // An empty status prints no bytes, so the last ones could be those of the GUID command.
        if (Answers(run) is not [.., { Length: 3 or 4 } status] || !ChassisSays(run, $"{Answer} ({status.Length} bytes)"))
            return PowerReading.Unknown($"{Name}: its answer is no chassis status");
        var isOn = (status[0] & 1) == 1;
        return new(isOn ? Power.On : Power.Off, Name, $"{Name}: the power is {(isOn ? "on" : "off")}");
    }

    private async Task<FenceProgramRun> AskAsync(string commands, TimeSpan timeout, CancellationToken cancel)
    {
        var run = await _sessions.AskAsync(Timeout(timeout), (left, limit) => _tool.RunAsync(() => commands, left, limit), cancel);
        return FenceDeviceTrace.Agent(commands.TrimEnd().Replace("\n", "; ", StringComparison.Ordinal), run);
    }

    /// <summary>A failed login counts as unanswered, so that the fencer goes on to the next level.</summary>
    private async Task<SwitchAnswer> SwitchAsync(bool on, Func<string?> command, TimeSpan timeout, CancellationToken cancel)
    {
        var sessionTimeout = Timeout(timeout);
        var run = await _sessions.SwitchAsync(sessionTimeout, SendAsync, cancel);
        var isAnswered = ChassisSays(run, Answer) || ChassisSays(run, NotInPresentState);
        if (isAnswered) return new(SwitchResult.Answered, $"{Name}: the BMC has answered the command");
        return new(
            run.End == FenceProgramOutcome.NotStarted ? SwitchResult.NotSent : SwitchResult.Unanswered, $"{Name}: {_tool.WhyFailed(run)}");

        Task<FenceProgramRun> SendAsync(CancellationToken limit)
        {
            _tool.Pause.NoteCommand(on);
            return _tool.RunAsync(command, sessionTimeout, limit);
        }
    }

    private TimeSpan Timeout(TimeSpan timeout) =>
        TimeSpan.FromTicks(Math.Clamp(timeout.Ticks, options.Timeout.Ticks, FenceAgentStamp.MaxRunTime.Ticks));
}

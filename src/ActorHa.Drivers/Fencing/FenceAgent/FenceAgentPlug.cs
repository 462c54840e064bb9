using System.Text.RegularExpressions;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Drivers.Fencing.FenceAgent;

/// <summary>
/// One plug that is switched by an agent of the fence-agents project. The agent's report of success proves nothing: only a later
/// <c>status</c> call tells the power state.
/// </summary>
public sealed partial class FenceAgentPlug : IFenceDevice
{
    private readonly FenceAgentRunner _unit;
    private readonly FenceAgentCheck _check;

    internal FenceAgentPlug(FenceAgentRunner unit, string plug)
    {
        (_unit, Id) = (unit, plug);
        _check = new(unit, this);
    }

    /// <inheritdoc/>
    public string Name => $"{Source} plug {Id}";

    /// <summary>The plug as the device names it.</summary>
    internal string Id { get; }

    /// <summary>
    /// Identifies the device by its address, because agents report no identity. The readings of one proof must have the same source.
    /// </summary>
    private string Source => $"{_unit.Options.Agent} {Option("ip") ?? Option("ipaddr") ?? "local"}";

    /// <summary>
    /// Runs <c>status</c>. "On" needs exit code 0 and <c>Status: ON</c>. "Off" needs exit code 2, <c>Status: OFF</c> and a trusted agent;
    /// shells and interpreters also exit with 2 when a program is broken. Anything else is unknown, such as a timeout, a signal, or output
    /// that is too long or does not match.
    /// </summary>
    public async Task<PowerReading> ReadAsync(TimeSpan patience, CancellationToken cancel)
    {
        var run = await _unit.AskAsync("status", Id, patience, cancel);
        PowerReading Unknown(string why) => PowerReading.Unknown($"{_unit.Options.Agent}: {why}");
        if (run.End != FenceProgramOutcome.Exited || run.ExitCode is not (0 or 2)) return Unknown(_unit.Describe(run));
        var words = StatusLine().Matches(run.Output).Select(m => m.Groups[1].Value.ToUpperInvariant()).Distinct().ToArray();
        switch (run.ExitCode, words)
        {
            case (0, ["ON"]):
                return new(Power.On, Source, $"{_unit.Options.Agent}: Status: ON");
            case (2, ["OFF"]):
                var judgement = TrustedFenceAgents.Of(_unit.Options.Agent);
                return judgement.Believed ? new(Power.Off, Source, $"{_unit.Options.Agent}: Status: OFF")
                    : _unit.Options.TrustOff ? new(Power.Off, Source, $"{_unit.Options.Agent}: Status: OFF, trusted only by trust-off")
                    : Unknown($"Status: OFF, but it {judgement.Why}: not accepted as proof");
            default:
                return Unknown(
                    $"exit {run.ExitCode} {(words.Length == 0 ? "without a status line" : $"with Status: {string.Join(", ", words)}")}");
        }
    }

    /// <inheritdoc/>
    public SwitchStamp? Stamp() => new FenceAgentStamp(_unit.Time.GetTimestamp());

    /// <summary>
    /// Runs <c>off</c> with a deadline, no later than <see cref="FenceAgentStamp.LatestStart"/> after the stamp. Only exit code 0 counts as
    /// answered. After any other end, the command may still be waiting in a connection that the kernel keeps sending on. No result counts
    /// as a refusal, because an agent has one exit code for all failures.
    /// </summary>
    public Task<SwitchAnswer> ForceOffAsync(SwitchStamp? stamp, TimeSpan patience, CancellationToken cancel) =>
        FenceAgentStamp.WithinAsync(
            stamp, _unit.Time, async mayBegin => Answer(await _unit.SwitchAsync("off", Id, mayBegin, patience, cancel)));

    /// <summary>Runs <c>on</c>.</summary>
    public async Task<SwitchAnswer> PowerOnAsync(TimeSpan patience, CancellationToken cancel) =>
        Answer(await _unit.SwitchAsync("on", Id, () => true, patience, cancel));

    /// <summary>
    /// Checks that the agent is installed, accepts the options, and can read and list this plug. No agent knows whether the plug is the
    /// host's, so the caller compares <see cref="ProtectionCheck.Shown"/> with whether the host is running.
    /// </summary>
    public async Task<ProtectionCheck> CheckAsync(IReadOnlyList<string> hostMacs, TimeSpan patience, CancellationToken cancel) =>
        _unit.Hint.AddTo(await _check.RunAsync(patience, cancel));

    /// <summary>Runs <see cref="CheckAsync"/>, whose actions (metadata, status, list, monitor) only read.</summary>
    public Task<ProtectionCheck> InspectAsync(IReadOnlyList<string> hostMacs, TimeSpan patience, CancellationToken cancel) =>
        CheckAsync(hostMacs, patience, cancel);

    /// <summary>Does nothing, because all plugs share their <see cref="FenceAgentRunner"/>.</summary>
    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private SwitchAnswer Answer(FenceProgramRun run) => new(
        run switch
        {
            { End: FenceProgramOutcome.NotStarted } => SwitchResult.NotSent,
            { End: FenceProgramOutcome.Exited, ExitCode: 0 } => SwitchResult.Answered,
            // This includes the exit codes 126 and 127. From timeout and unshare they mean that the agent never ran. But a shell agent can
            // return them after it has sent the command, if a later program is missing or it passes on ssh's exit code.
            _ => SwitchResult.Unanswered,
        },
        $"{_unit.Options.Agent}: {_unit.Describe(run)}");

    private string? Option(string name) => _unit.Options.Options.GetValueOrDefault(name);

    [GeneratedRegex(
        @"^[ \t]*Status:[ \t]*(\w+)[ \t]*\r?$", RegexOptions.Multiline | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex StatusLine();
}

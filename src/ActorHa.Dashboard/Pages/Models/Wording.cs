using ActorHa.Core;
using ActorHa.Ports.Api;
using VmState = ActorHa.Ports.Api.VmState;

namespace ActorHa.Dashboard.Pages;

/// <summary>How good something is. Its name is a class of the style sheet.</summary>
public enum Tone
{
    /// <summary>Needs a person.</summary>
    Bad,

    /// <summary>Unusual, or changing.</summary>
    Warn,

    /// <summary>As it should be.</summary>
    Good,

    /// <summary>Off on purpose.</summary>
    Idle,
}

/// <summary>A state in a word or two. The words carry the meaning; colour only repeats it.</summary>
/// <param name="Text">The words.</param>
/// <param name="Tone">How good it is.</param>
public sealed record Label(string Text, Tone Tone);

/// <summary>The words that several pages use.</summary>
internal static class Wording
{
    public static string Class(Tone tone) => tone.ToString().ToLowerInvariant();

    /// <summary>Removes characters that reorder or hide text.</summary>
    public static string Plain(string? text) => PlainText.Of(text);

    public static string Count(int count, string what) => $"{count} {what}{(count == 1 ? "" : "s")}";

    public static string Memory(long mebibytes) => mebibytes < 1024 ? $"{mebibytes} MiB" : $"{mebibytes / 1024.0:0.#} GiB";

    public static string Seconds(TimeSpan time) => time.TotalSeconds < 10 ? $"{time.TotalSeconds:0.00} s" : $"{time.TotalSeconds:0.0} s";

    public static string Percent(double part, double whole) => $"{(whole > 0 ? Math.Clamp(100 * part / whole, 0, 100) : 0):0.#}%";

    public static string HistoryOf(string what, string name) => $"/history?{what}={Uri.EscapeDataString(name)}";

    public static string PageOf(string guest) => $"/guest?vm={Uri.EscapeDataString(guest)}";

    public static string RunbookOf(string alarm) => $"/alarms/{AlarmKinds.Named(alarm).Name()}";

    public static Label LabelOf(VmDto vm) => new(vm.StateName, vm switch
    {
        { State: VmState.Waiting or VmState.Failed } => Tone.Bad,
        { State: VmState.Stopped } => Tone.Idle,
        { Paused: true } or { Move.IsMigrating: true } => Tone.Warn,
        { Guest.Failure: not null } => Tone.Bad,
        { State: VmState.Active, Guest: null or { Answers: true } } => Tone.Good,
        _ => Tone.Warn,
    });

    public static Label LabelOf(MemberDto member) => member switch
    {
        { Off: true, Verdict: not "alive" } or { Verdict: "powered-off" } => new("off", Tone.Bad),
        { Closed: true } => new("being fenced", Tone.Bad),
        { Verdict: "agent-silent" } => new("agent down", Tone.Bad),
        { Verdict: "unknown" } => new("not heard", Tone.Warn),
        { Verdict: "degraded" } => new("degraded", Tone.Warn),
        { Verdict: not "alive" } => new(member.Verdict, Tone.Bad),
        { Role: "host", Admitted: false } => new("not admitted", Tone.Warn),
        { Leaving: true } => new("shutting down", Tone.Warn),
        { Standby: not null } => new("standby", Tone.Warn),
        _ => new("online", Tone.Good),
    };
}

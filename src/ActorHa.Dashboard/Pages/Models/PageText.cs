using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports.Api;
using VmState = ActorHa.Ports.Api.VmState;

namespace ActorHa.Dashboard.Pages;

/// <summary>How good something is. Its name is a class of the style sheet.</summary>
public enum StatusTone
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
public sealed record StatusLabel(string Text, StatusTone Tone);

/// <summary>The words that several pages use.</summary>
internal static class PageText
{
    public static string Class(StatusTone tone) => tone.ToString().ToLowerInvariant();

    public static StatusTone ToneOf(StatusHeadline headline) => headline.Tone switch
    {
        HeadlineTone.Good => StatusTone.Good,
        HeadlineTone.Warning => StatusTone.Warn,
        _ => StatusTone.Bad,
    };

    /// <summary>Removes characters that reorder or hide text, and the logins of disks.</summary>
    public static string Plain(string? text) => SecretOptions.WithoutDiskLogins(PlainText.Of(text));

    public static string Count(int count, string what) => $"{count} {what}{(count == 1 ? "" : "s")}";

    public static string Memory(long mebibytes) => mebibytes < 1024 ? $"{mebibytes} MiB" : $"{mebibytes / 1024.0:0.#} GiB";

    public static string Seconds(TimeSpan time) => time.TotalSeconds < 10 ? $"{time.TotalSeconds:0.00} s" : $"{time.TotalSeconds:0.0} s";

    public static string Percent(double part, double whole) => $"{(whole > 0 ? Math.Clamp(100 * part / whole, 0, 100) : 0):0.#}%";

    public static string HistoryOf(string what, string name) => $"/history?{what}={Uri.EscapeDataString(name)}";

    public static string PageOf(string guest) => $"/guest?vm={Uri.EscapeDataString(guest)}";

    public static string RunbookOf(string alarm) => $"/alarms/{AlarmKinds.Named(alarm).Name()}";

    public static StatusLabel LabelOf(VmDto vm) => new(vm.StateName, vm switch
    {
        { IsDown: true } => StatusTone.Bad,
        { Condition: GuestCondition.Stopped } => StatusTone.Idle,
        { Paused: true } or { Move.IsMigrating: true } or { Guest.Answers: false } => StatusTone.Warn,
        _ => StatusTone.Good,
    });

    public static StatusLabel LabelOf(MemberDto member)
    {
        var state = MemberStatusText.StateOf(member.Verdict);
        var obstacle = MemberStatusText.WhyNoVms(member);
        return member switch
        {
            { Verdict: "powered-off" } => new(state, StatusTone.Bad),
            { Off: true, Verdict: not "alive" } or { Closed: true } => new(obstacle ?? state, StatusTone.Bad),
            { Verdict: "unknown" or "degraded" } => new(state, StatusTone.Warn),
            { Verdict: not "alive" } => new(state, StatusTone.Bad),
            _ => obstacle is null ? new(state, StatusTone.Good) : new(obstacle, StatusTone.Warn),
        };
    }
}

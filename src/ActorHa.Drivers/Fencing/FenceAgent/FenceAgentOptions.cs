using System.Collections.Immutable;
using System.Globalization;

namespace ActorHa.Drivers.Fencing.FenceAgent;

/// <summary>
/// The validated options of a fence agent. They hold no secret values: options are stored in the journal, and secrets in each member's own
/// files.
/// </summary>
/// <param name="Agent">Name of the program: <c>fence_ipmilan</c>.</param>
/// <param name="Options">The agent's options besides action, plug and secrets.</param>
/// <param name="Secrets">Names of the options whose values are secrets.</param>
/// <param name="Timeout">Time that one run of the agent may take; then it is killed.</param>
/// <param name="TrustOff">Whether "off" counts as proof even though the agent is not in the table of trusted agents.</param>
public sealed record FenceAgentOptions(
    string Agent, ImmutableSortedDictionary<string, string> Options, ImmutableArray<string> Secrets, TimeSpan Timeout, bool TrustOff)
{
    /// <summary>The prefix of the options that are passed to the agent itself.</summary>
    public const string Prefix = "option.";

    /// <summary>
    /// The size limit for all options on the agent's standard input. A pipe buffers this much without a reader (pipe(7)).
    /// </summary>
    private const int MaxBytes = 32 * 1024;

    private static readonly ImmutableSortedSet<string> Known = ["agent", "patience", "secrets", "trust-off"];

    /// <summary>
    /// Reads options: <c>agent</c>, <c>patience</c> (20s), <c>secrets</c> (names, separated by commas; <c>password</c>),
    /// <c>trust-off</c> (no), and the agent's own under <c>option.NAME</c>.
    /// </summary>
    /// <exception cref="FormatException">An option is missing, unknown or cannot be read; the text names it.</exception>
    public static FenceAgentOptions Parse(IReadOnlyDictionary<string, string> options)
    {
        if (options.Keys.FirstOrDefault(k => !Known.Contains(k) && !k.StartsWith(Prefix, StringComparison.Ordinal)) is { } unknown)
            throw new FormatException($"fence-agent has no option '{unknown}'; it has {string.Join(", ", Known)} and {Prefix}NAME");
        var agent = options.GetValueOrDefault("agent") ?? throw new FormatException("fence-agent needs the option 'agent'");
        if (!IsAgent(agent)) throw new FormatException($"'{agent}' is not a valid agent name: fence_ and a-z, 0-9, _, -");
        var own = options.Where(o => o.Key.StartsWith(Prefix, StringComparison.Ordinal))
            .ToImmutableSortedDictionary(o => o.Key[Prefix.Length..], o => o.Value, StringComparer.Ordinal);
        foreach (var (name, value) in own)
            if (value.Any(char.IsControl)) throw new FormatException($"the option '{name}' holds a control character");
        if (own.Sum(o => o.Key.Length + o.Value.Length) > MaxBytes / 4)
            throw new FormatException($"the options of {agent} are longer than {MaxBytes / 4} characters");
        return new(
            agent, own,
            [.. (options.GetValueOrDefault("secrets") ?? "password")
                .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)],
            Time(options.GetValueOrDefault("patience") ?? "20s"),
            (options.GetValueOrDefault("trust-off") ?? "no") switch
            {
                "yes" => true,
                "no" => false,
                var other => throw new FormatException($"trust-off is yes or no, not '{other}'"),
            });
    }

    /// <summary>Whether a text can be the name of an agent. It becomes part of a path, so nothing else passes.</summary>
    public static bool IsAgent(string text) =>
        text.StartsWith("fence_", StringComparison.Ordinal)
        && text.Length is > 6 and <= 64
        && text.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c is '_' or '-');

    private static TimeSpan Time(string text) =>
        text.EndsWith('s')
        && double.TryParse(text.AsSpan(..^1), NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var seconds)
        && seconds > 0 && seconds <= FenceAgentStamp.MaxRunTime.TotalSeconds
            ? TimeSpan.FromSeconds(seconds)
            : throw new FormatException(
                $"'{text}' is not a valid patience (timeout): more than 0s, at most {FenceAgentStamp.MaxRunTime.TotalSeconds:0}s");
}

using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>Remember first, then do, and always say why.</summary>
/// <param name="Rule">The rule's name: the same in the decider, its story, its mutant and the protocol model.</param>
/// <param name="Because">The sentence for the operator: log line, status page, the test's expectation, the runbooks' index.</param>
/// <param name="Events">Facts to append; effects follow from the committed state.</param>
/// <param name="Evidence">What was heard and read.</param>
public sealed record Decision(string Rule, string Because, ImmutableArray<Event> Events, ImmutableArray<string> Evidence)
{
    /// <summary>Of a command without events: what it asks for is so already, which is no error.</summary>
    public bool IsAlreadySo { get; private init; }

    /// <summary>Of a refused command: the reason is this member's, and another member may take it.</summary>
    public bool IsForAnotherMember { get; private init; }

    /// <summary>Of a refused command: the reason usually passes within seconds.</summary>
    public bool IsTemporary { get; private init; }

    /// <summary>A command is refused.</summary>
    public static Decision Refused(string because, bool isTemporary = false) =>
        new("refused", PlainText.Short(because, InputSanitizer.MostSentence), [], []) { IsTemporary = isTemporary };

    /// <summary>See <see cref="IsForAnotherMember"/>.</summary>
    public static Decision NotHere(string because) => Refused(because) with { IsForAnotherMember = true };

    /// <summary>See <see cref="IsAlreadySo"/>.</summary>
    public static Decision Already(string because) => Refused(because) with { IsAlreadySo = true };

    /// <summary>Something to record.</summary>
    public static Decision Record(string rule, string because, params IEnumerable<Event> events) => new(rule, because, [.. events], []);

    /// <summary>Whether there is something to append.</summary>
    public bool Acts => !Events.IsEmpty;

    /// <summary>The same decision with its evidence.</summary>
    public Decision On(params IEnumerable<string> evidence) => this with { Evidence = [.. Evidence, .. evidence.Where(e => e.Length > 0)] };
}

/// <summary>A refusal to act that stands at this moment: about whom, and why. Logged when it changes, shown in the status.</summary>
/// <param name="Subject">A host, a VM, or the member itself.</param>
/// <param name="Because">The sentence.</param>
/// <param name="Kind">The alarm that it raises; null if it passes by itself, or is as it should be.</param>
public sealed record Refusal(string Subject, string Because, AlarmKind? Kind = null)
{
    /// <summary>Whether the operator should look.</summary>
    public bool Alarm => Kind is not null;
}

/// <summary>What the decider found: the next entry, if there is one, and every refusal.</summary>
public sealed record Findings(Decision? Next, ImmutableArray<Refusal> Refusals);

using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>What to record in the journal, and why. Actions follow only once it is committed.</summary>
/// <param name="Rule">The rule's name, which its scenario, its mutant and the protocol model also use.</param>
/// <param name="Because">The explanation for the operator. It appears in the log, the status, tests and runbooks.</param>
/// <param name="Events">Facts to append; effects follow from the committed state.</param>
/// <param name="Evidence">What was heard and read.</param>
public sealed record Decision(string Rule, string Because, ImmutableArray<Event> Events, ImmutableArray<string> Evidence)
{
    /// <summary>For a command without events: the requested state already holds, which is not an error.</summary>
    public bool IsAlreadySo { get; private init; }

    /// <summary>For a refused command: the reason applies only to this member, so another may accept it.</summary>
    public bool IsForAnotherMember { get; private init; }

    /// <summary>For a refused command: the reason usually passes within seconds.</summary>
    public bool IsTemporary { get; private init; }

    /// <summary>The command is refused only because it allows no restart of a guest.</summary>
    public bool NeedsRestart { get; internal init; }

    /// <summary>A command is refused.</summary>
    public static Decision Refused(string because, bool isTemporary = false) =>
        new("refused", PlainText.Short(because, InputSanitizer.MaxSentence), [], []) { IsTemporary = isTemporary };

    /// <summary>See <see cref="IsForAnotherMember"/>.</summary>
    public static Decision NotHere(string because) => Refused(because) with { IsForAnotherMember = true };

    /// <summary>See <see cref="IsAlreadySo"/>.</summary>
    public static Decision Already(string because) => Refused(because) with { IsAlreadySo = true };

    /// <summary>Something to record.</summary>
    public static Decision Record(string rule, string because, params IEnumerable<Event> events) => new(rule, because, [.. events], []);

    /// <summary>Several decisions as one entry, which is named after the rule of the first.</summary>
    internal static Decision Together(params IReadOnlyList<Decision> all) => new(
        all[0].Rule,
        string.Join("; ", all.Select(one => one.Because)),
        [.. all.SelectMany(one => one.Events)],
        [.. all.SelectMany(one => one.Evidence)]);

    /// <summary>Whether there is something to append.</summary>
    public bool Acts => !Events.IsEmpty;

    /// <summary>The same decision with its evidence.</summary>
    public Decision On(params IEnumerable<string> evidence) => this with { Evidence = [.. Evidence, .. evidence.Where(e => e.Length > 0)] };
}

/// <summary>A current reason not to act. It is shown in the status, and logged when it changes.</summary>
/// <param name="Subject">A host, a VM, or the member itself.</param>
/// <param name="Because">The explanation.</param>
/// <param name="Kind">The alarm that it raises; null if it is temporary or expected.</param>
public sealed record Refusal(string Subject, string Because, AlarmKind? Kind = null)
{
    /// <summary>Whether the operator should look.</summary>
    public bool Alarm => Kind is not null;
}

/// <summary>What the decider found: the next entry, if there is one, and every refusal.</summary>
public sealed record Findings(Decision? Next, ImmutableArray<Refusal> Refusals);

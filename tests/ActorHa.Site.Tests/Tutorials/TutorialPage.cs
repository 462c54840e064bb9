using System.Text.RegularExpressions;

namespace ActorHa.Site.Tests;

/// <summary>A command in a tutorial.</summary>
/// <param name="Section">The heading above it.</param>
/// <param name="Member">The machine on which it is typed.</param>
/// <param name="Command">What is typed after the shell's prompt.</param>
/// <param name="Output">What the page shows below it, with the answers to its questions.</param>
internal sealed partial record TutorialStep(string Section, string Member, string Command, Group Output)
{
    private string[] Lines => Output.Value.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    public bool IsOfActorHa => Command.StartsWith("actorha ", StringComparison.Ordinal);

    /// <summary>What the page shows after a question; null if it does not have that question.</summary>
    public string? AnswerTo(string question) =>
        Lines.FirstOrDefault(line => line.StartsWith(question, StringComparison.Ordinal))?[question.Length..].Trim();

    /// <summary>The lines of the page that the command has not printed. Times, sizes, counters and line breaks may differ.</summary>
    public string[] MissingIn(string printed) =>
        [.. Lines.Where(line => !Masked(printed).Contains(Masked(line), StringComparison.Ordinal))];

    private static string Masked(string text) => Figure().Replace(Blanks().Replace(text, " "), "#").Trim();

    [GeneratedRegex(@"\s+")]
    private static partial Regex Blanks();

    [GeneratedRegex(@"\b[ei]?\d+([.:mh]\d+)*( ?(ms|s|min|m|h|M|G)\b)?")]
    private static partial Regex Figure();
}

/// <summary>A page of the manual whose <c>console</c> blocks show commands with their output.</summary>
internal sealed partial class TutorialPage(string text)
{
    /// <summary>The page's commands, in order.</summary>
    public IReadOnlyList<TutorialStep> Steps { get; } =
    [
        .. Step().Matches(text).Select(step => new TutorialStep(
            LastHeading().Match(text, step.Index).Groups[1].Value, step.Groups[1].Value, step.Groups[2].Value, step.Groups[3])),
    ];

    /// <summary>As <c>wc -w</c> counts them.</summary>
    public int Words => text.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries).Length;

    /// <summary>The page's text, with another output for these steps.</summary>
    public string With(IReadOnlyDictionary<TutorialStep, string> outputs) => outputs
        .OrderByDescending(pair => pair.Key.Output.Index)
        .Aggregate(text, (page, pair) => Replace(page, pair.Key.Output, $"{pair.Value}\n"));

    private static string Replace(string page, Group old, string output) => page.Remove(old.Index, old.Length).Insert(old.Index, output);

    [GeneratedRegex(@"^root@(\w+):~# ((?:.*\\\n)*.*)\n((?:(?!root@\w+:~#|```).*\n)*)", RegexOptions.Multiline)]
    private static partial Regex Step();

    [GeneratedRegex(@"^## (?:\d+\. )?(\D.*)$", RegexOptions.Multiline | RegexOptions.RightToLeft)]
    private static partial Regex LastHeading();
}

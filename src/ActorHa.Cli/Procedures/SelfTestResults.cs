using ActorHa.Cli.Views;

namespace ActorHa.Cli.Procedures;

/// <summary>One step of the self-test. What it has not reached is null.</summary>
internal sealed class SelfTestStep
{
    public required string Name { get; set; }

    public string? Host { get; init; }

    /// <summary>Until the guest's first write was seen.</summary>
    public double? Seconds { get; set; }

    public double? ForecastSeconds { get; set; }

    public SelfTestWriteCheck? Writes { get; set; }

    /// <summary>After a failover to a replica: the loss that the history states.</summary>
    public double? StatedLossSeconds { get; set; }

    /// <summary>What has proven the host off.</summary>
    public string? Proof { get; set; }

    public bool HasPassed { get; set; }
}

/// <summary>The self-test's table, for the terminal and for a report.</summary>
internal sealed class SelfTestResults
{
    public List<SelfTestStep> Steps { get; } = [];

    /// <summary><c>passed</c>, <c>FAILED</c> or <c>interrupted</c>.</summary>
    public string Outcome { get; set; } = "FAILED";

    public IEnumerable<string> Table() => TextTable.Lines(Rows(host => host));

    /// <summary>Markdown. It leaves out the reason of a failure, which may have names in it.</summary>
    public IEnumerable<string> Report(SelfTestInventory site)
    {
        var rows = Rows(site.Alias);
        rows.Insert(1, Array.ConvertAll(rows[0], _ => "---"));
        return
        [
            $"### ActorHa self-test: {Outcome}",
            "",
            .. rows.Select(row => $"| {string.Join(" | ", row)} |"),
            "",
            "```",
            .. site.Lines.Select(Terminal.Plain),
            "```",
        ];
    }

    private static string Time(double? seconds) => seconds is null ? "-" : $"{seconds:0.0} s";

    private static string Lost(SelfTestStep step) => (step.Writes, step.StatedLossSeconds) switch
    {
        (null, _) => "-",
        ({ } writes, null) => $"{writes.Lost}",
        ({ } writes, { } stated) => $"{writes.Lost} ({writes.LostSeconds:0} s; stated: {stated:0} s)",
    };

    private List<string[]> Rows(Func<string, string> nameOf) =>
    [
        ["STEP", "FIRST WRITE", "FORECAST", "LOST", "DOUBLED", "RESULT", "PROOF"],
        .. Steps.Select(step => new[]
        {
            step.Host is null ? step.Name : $"{step.Name} {nameOf(step.Host)}",
            Time(step.Seconds),
            Time(step.ForecastSeconds),
            Lost(step),
            step.Writes is null ? "-" : $"{step.Writes.Value.Doubled}",
            step.HasPassed ? "passed" : Outcome,
            step.Proof ?? "-",
        }),
    ];
}

namespace ActorHa;

/// <summary>The alarms' runbooks, embedded in the program so that they can be read on a console without a network.</summary>
internal static class AlarmPages
{
    private const string Folder = "alarms/";

    /// <summary>The troubleshooting guide, which links to all runbooks.</summary>
    private const string Index = "README";

    /// <summary>The names of all runbooks, sorted.</summary>
    public static IReadOnlyList<string> Names { get; } =
    [
        .. typeof(AlarmPages).Assembly.GetManifestResourceNames()
            .Where(r => r.StartsWith(Folder, StringComparison.Ordinal))
            .Select(r => r[Folder.Length..])
            .Where(n => n != Index)
            .Order(StringComparer.Ordinal),
    ];

    /// <summary>Returns a runbook's Markdown, or for null the troubleshooting guide.</summary>
    public static string Read(string? name)
    {
        using var page = typeof(AlarmPages).Assembly.GetManifestResourceStream(Folder + (name ?? Index))!;
        using var reader = new StreamReader(page);
        return reader.ReadToEnd();
    }
}

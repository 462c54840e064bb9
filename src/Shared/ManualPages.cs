namespace ActorHa;

/// <summary>
/// The pages of the manual that are embedded in this program, so that they can be read without a network. Each is known by its path in
/// the repository.
/// </summary>
internal static class ManualPages
{
    /// <summary>The folder of the runbooks.</summary>
    public const string Runbooks = "docs/alarms/";

    /// <summary>The troubleshooting guide, which links to all runbooks.</summary>
    public const string Guide = Runbooks + "README.md";

    /// <summary>The paths of all embedded pages.</summary>
    public static IReadOnlyList<string> All { get; } =
        [.. typeof(ManualPages).Assembly.GetManifestResourceNames().Where(name => name.EndsWith(".md", StringComparison.Ordinal))];

    /// <summary>A page's file name without its extension. For a runbook, that is the name of its alarm.</summary>
    public static string NameOf(string path) => Path.GetFileNameWithoutExtension(path);

    /// <summary>Returns an embedded page's Markdown.</summary>
    public static string Read(string path)
    {
        using var page = typeof(ManualPages).Assembly.GetManifestResourceStream(path)!;
        using var reader = new StreamReader(page);
        return reader.ReadToEnd();
    }
}

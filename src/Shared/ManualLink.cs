namespace ActorHa;

/// <summary>Where a link in the manual leads.</summary>
/// <param name="Path">A file's path in the repository.</param>
/// <param name="Anchor">A heading's anchor; empty for the whole file.</param>
internal sealed record ManualLink(string Path, string Anchor)
{
    private const string Installed = "/usr/share/doc/actorha";

    /// <summary>Where a member has the file (<c>add_documents</c> in ops/package).</summary>
    public string Location => Path.Split('/')[0] switch
    {
        "src" or "tests" => $"{Path} in the source code",
        "CHANGELOG.md" => $"{Installed}/NEWS.gz",
        _ => $"{Installed}/{Path}",
    };

    /// <summary>Resolves a link that stands on a page. It returns null for a link to the web.</summary>
    public static ManualLink? Of(string page, string? url)
    {
        var manual = new Uri($"https://manual.invalid/{page}");
        var target = new Uri(manual, url);
        return target.Host == manual.Host ? new(target.AbsolutePath.TrimStart('/'), target.Fragment.TrimStart('#')) : null;
    }
}

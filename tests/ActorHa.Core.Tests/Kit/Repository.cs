namespace ActorHa.Core.Tests;

/// <summary>Finds files of the repository. The partial copy that ops/mutants makes lacks some of them.</summary>
internal static class Repository
{
    /// <summary>The nearest folder above the test assembly that contains the path; null if there is none.</summary>
    public static string? RootWith(string path)
    {
        for (var folder = new DirectoryInfo(AppContext.BaseDirectory); folder is not null; folder = folder.Parent)
        {
            if (Path.Exists(Path.Combine(folder.FullName, path))) return folder.FullName;
        }
        return null;
    }

    public static string? SkipReason(string path) => RootWith(path) is null ? $"needs {path} of the repository" : null;
}

/// <summary>A fact that is skipped if a file or folder of the repository is missing.</summary>
public sealed class RepositoryFactAttribute : FactAttribute
{
    public RepositoryFactAttribute(string path) => Skip = Repository.SkipReason(path);
}

/// <summary>A theory that is skipped if a file or folder of the repository is missing.</summary>
public sealed class RepositoryTheoryAttribute : TheoryAttribute
{
    public RepositoryTheoryAttribute(string path) => Skip = Repository.SkipReason(path);
}

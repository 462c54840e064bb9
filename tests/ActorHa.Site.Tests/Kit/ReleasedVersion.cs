using System.Diagnostics;

namespace ActorHa.Site.Tests;

/// <summary>The agent of a released version, built once from the repository's history.</summary>
internal static class ReleasedVersion
{
    private static readonly Dictionary<string, string> Commits = new()
    {
        ["0.1.0"] = "ec627ae",
        ["0.2.0"] = "6682365",
        ["0.3.0"] = "23b8adf4",
        ["0.4.0"] = "0f0a007f",
        ["0.5.0"] = "cbf05cf4",
        ["0.6.0"] = "7b69df9b",
        ["0.7.0"] = "082765e1",
    };

    private const string Build = """
        set -e
        work=$(mktemp -d)
        trap 'rm -rf "$work"' EXIT
        git -c safe.directory='*' -C "$1" archive "$2" -- . ':!tests' | tar -x -C "$work"
        dotnet build "$work/src/ActorHa.Agent" -c Release --nologo -v q -p:NuGetAudit=false >&2
        rm -rf "$3"
        mv "$work/src/ActorHa.Agent/bin/Release/net10.0" "$3"
        """;

    private static readonly Lazy<string?> Why = new(Look);

    /// <summary>Why it cannot be built here; null when it can.</summary>
    public static string? Missing => Needs.Missing("git tar") ?? Why.Value;

    /// <summary>Directory of its programs; builds them where they are not there yet.</summary>
    public static string Programs(string version)
    {
        var commit = Commits[version];
        var programs = Path.GetFullPath(Path.Combine(Needs.Artifacts!, "..", commit));
        if (File.Exists(Path.Combine(programs, "actorha-agent.dll"))) return programs;
        return Run("bash", "-c", Build, "build", Repository!, commit, programs) is { } why
            ? throw new InvalidOperationException($"{commit} does not build: {why}")
            : programs;
    }

    public static string? Repository
    {
        get
        {
            var place = new DirectoryInfo(AppContext.BaseDirectory);
            while (place is not null && !File.Exists(Path.Combine(place.FullName, "ActorHa.sln"))) place = place.Parent;
            return place?.FullName;
        }
    }

    private static string? Look() => Commits.Values
        .Where(commit => Run("git", "-c", "safe.directory=*", "-C", Repository ?? "/", "cat-file", "-e", $"{commit}^{{commit}}") is not null)
        .Select(commit => $"needs the repository's history, with commit {commit}")
        .FirstOrDefault();

    /// <summary>What a program says to its failure; null when it did not fail.</summary>
    private static string? Run(string program, params string[] words)
    {
        using var process = Process.Start(new ProcessStartInfo(program, words) { RedirectStandardError = true })!;
        var said = process.StandardError.ReadToEnd();
        process.WaitForExit();
        return process.ExitCode == 0 ? null : $"{said} ({process.ExitCode})";
    }
}

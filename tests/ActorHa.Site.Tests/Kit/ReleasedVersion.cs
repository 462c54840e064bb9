using System.Diagnostics;
using System.Reflection;

namespace ActorHa.Site.Tests;

/// <summary>The last release, from the package that ops/test has built of it.</summary>
internal static class ReleasedVersion
{
    private static readonly Lazy<string> Programs = new(Unpack);

    /// <summary>Its package; null if there is none.</summary>
    public static string? Package => Environment.GetEnvironmentVariable("ACTORHA_LAST_PACKAGE");

    /// <summary>Why no site can have it here; null when one can.</summary>
    public static string? Missing =>
        Needs.Missing("dpkg-deb") ?? (Package is null ? "needs the last release's package: run ops/test --long upgrade" : null);

    /// <summary>Its agent. That has its own runtime, so it is not started by <c>dotnet</c>.</summary>
    public static string Agent => Path.Combine(Programs.Value, "actorha-agent");

    /// <summary>Its number, as its agent records it.</summary>
    public static string Number => AssemblyName.GetAssemblyName(Path.Combine(Programs.Value, "ActorHa.Core.dll")).Version!.ToString(3);

    public static string? Repository
    {
        get
        {
            var place = new DirectoryInfo(AppContext.BaseDirectory);
            while (place is not null && !File.Exists(Path.Combine(place.FullName, "ActorHa.sln"))) place = place.Parent;
            return place?.FullName;
        }
    }

    private static string Unpack()
    {
        var folder = Path.GetFullPath(Path.Combine(Needs.Artifacts!, "..", "last-release-files"));
        if (Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
        using var unpacking = Process.Start("dpkg-deb", ["--extract", Package!, folder]);
        unpacking.WaitForExit();
        Assert.True(unpacking.ExitCode == 0, $"{Package} cannot be unpacked");
        return Path.Combine(folder, "usr", "lib", "actorha");
    }
}

using System.Diagnostics;
using ActorHa.Hooks;
using ActorHa.Setup.Services;

namespace ActorHa.Cli.Witness;

/// <summary>Reads a service's command from the package's unit, so that a container runs it with the same flags as systemd.</summary>
/// <remarks>It knows only what those two units use: continued lines, but no quotes and no specifiers.</remarks>
internal static class UnitCommand
{
    public const string Folder = "/usr/lib/systemd/system";

    /// <exception cref="IOException">The unit or its environment file cannot be read.</exception>
    public static ProcessStartInfo Of(LocalMachine host, string service)
    {
        var unit = Read(host, service);
        var words = unit["ExecStart"].Single().Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var start = new ProcessStartInfo(words[0], words[1..]);
        start.Environment.Remove(WitnessContainer.TokenVariable);
        var fromFiles = unit["EnvironmentFile"].Select(file => File.ReadAllText(host.At(file)));
        foreach (var (name, value) in unit["Environment"].Concat(fromFiles).SelectMany(Assignments)) start.Environment[name] = value;
        return start;
    }

    /// <summary>The unit's <c>WatchdogSec</c>, in plain seconds; null if it has none.</summary>
    /// <exception cref="IOException">The unit cannot be read.</exception>
    public static TimeSpan? WatchdogOf(LocalMachine host, string service) =>
        int.TryParse(Read(host, service)["WatchdogSec"].LastOrDefault(), out var seconds) ? TimeSpan.FromSeconds(seconds) : null;

    private static ILookup<string, string> Read(LocalMachine host, string service) =>
        Assignments(File.ReadAllText(host.At($"{Folder}/{service}.service"))).ToLookup(each => each.Key, each => each.Value);

    private static IEnumerable<KeyValuePair<string, string>> Assignments(string text) => text.ReplaceLineEndings("\n")
        .Replace("\\\n", " ", StringComparison.Ordinal)
        .Split('\n')
        .Select(line => line.Split('=', 2, StringSplitOptions.TrimEntries))
        .Where(parts => parts is [[not '#', ..], _])
        .Select(parts => KeyValuePair.Create(parts[0], parts[1]));
}

using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using ActorHa.Core;

namespace ActorHa.Agent.Os;

/// <summary>Runs a program that the configuration names.</summary>
internal static class ConfiguredProgramRunner
{
    /// <summary>The number of bytes that <see cref="Excerpt"/> needs at most.</summary>
    public const int MaxExcerptBytes = MaxExcerptLength * 4;

    private const int MaxExcerptLength = 200;

    /// <summary>Starts a program for a caller that handles the pipes and the timeout itself.</summary>
    /// <exception cref="Win32Exception">The program cannot be started.</exception>
    public static Process Start(string[] words, IEnumerable<(string Name, string Value)> variables) =>
        Process.Start(StartInfo(words, variables))!;

    /// <summary>Describes a start with pipes for input and output, and a clean environment plus these variables.</summary>
    public static ProcessStartInfo StartInfo(string[] words, IEnumerable<(string Name, string Value)> variables)
    {
        var home = Environment.GetFolderPath(Environment.SpecialFolder.UserProfile);
        return ProcessRunner.Isolated(words[0], words[1..], [("HOME", home), ("LANG", "C.UTF-8"), .. variables]);
    }

    /// <summary>Reads a program's output to its end, and returns the beginning without the program's secrets.</summary>
    public static async Task<string> BeginningAsync(Stream output, SecretFilter filter, CancellationToken cancel) =>
        filter.Clean(Encoding.UTF8.GetString(await ProcessRunner.ReadAsync(output, MaxExcerptBytes, cancel)).Trim());

    /// <summary>The beginning of a program's output, as one line for a message.</summary>
    public static string Excerpt(byte[] output) => PlainText.Short(Encoding.UTF8.GetString(output).Trim(), MaxExcerptLength);
}

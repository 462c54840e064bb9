using System.ComponentModel;
using System.Text;
using ActorHa.Agent.Os;

namespace ActorHa.Agent.Procedures;

/// <summary>Runs a program of this host for its output. It blocks, and every failure is an <see cref="IOException"/>.</summary>
internal static class LocalProgramRunner
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);

    public static string Text(params string[] words) => Encoding.UTF8.GetString(Bytes(words)).Trim();

    /// <summary>Null if the program fails.</summary>
    public static string? TryText(params string[] words)
    {
        try
        {
            return Text(words);
        }
        catch (IOException)
        {
            return null;
        }
    }

    public static byte[] Bytes(params string[] words)
    {
        try
        {
            var run = new ProcessRunner(Timeout) { MaxErrorBytes = ConfiguredProgramRunner.MaxExcerptBytes }
                .Run(ConfiguredProgramRunner.StartInfo(words, []));
            return run.ExitCode switch
            {
                0 => run.Output.Result,
                null => throw new IOException($"{words[0]} did not exit within {Timeout.TotalSeconds:0} s"),
                _ => throw new IOException($"{words[0]} has failed: {ConfiguredProgramRunner.Excerpt(run.Errors.Result)}"),
            };
        }
        catch (Win32Exception e)
        {
            throw new IOException($"{words[0]} cannot be started: {e.Message}", e);
        }
    }
}

using System.ComponentModel;
using System.Text;
using ActorHa.Agent.Os;

namespace ActorHa.Agent.Procedures;

/// <summary>Runs a program of this host for its output. It blocks, and every failure is an <see cref="IOException"/>.</summary>
internal static class HostProgram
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
            using var process = UserProgram.Start(words, []);
            using var output = new MemoryStream();
            var errors = UserProgram.BeginningAsync(process.StandardError.BaseStream, CancellationToken.None);
            if (!Task.WaitAll([errors, process.StandardOutput.BaseStream.CopyToAsync(output), process.WaitForExitAsync()], Timeout))
            {
                process.Kill();
                throw new IOException($"{words[0]} did not exit within {Timeout.TotalSeconds:0} s");
            }
            return process.ExitCode == 0 ? output.ToArray() : throw new IOException($"{words[0]} has failed: {errors.Result}");
        }
        catch (Win32Exception e)
        {
            throw new IOException($"{words[0]} cannot be started: {e.Message}", e);
        }
    }
}

using System.ComponentModel;
using System.Diagnostics;
using System.Text;

namespace ActorHa;

/// <summary>The exit code and the output of a program.</summary>
/// <param name="ExitCode">Null if the program was killed after a timeout or a cancellation.</param>
/// <param name="Output">Completes when the standard output is closed. A child of the program can keep it open.</param>
/// <param name="Errors">The same for the standard error. It is empty if that stream was not redirected.</param>
internal sealed record ProcessOutcome(int? ExitCode, Task<byte[]> Output, Task<byte[]> Errors)
{
    /// <summary>Blocks until the standard output is closed.</summary>
    public string ReadOutput() => Encoding.UTF8.GetString(Output.Result);

    /// <summary>Blocks until the standard error is closed.</summary>
    public string ReadErrors() => Encoding.UTF8.GetString(Errors.Result);
}

/// <summary>Runs a program without a shell, collects its output, and kills it after a timeout. Linked into several projects.</summary>
internal sealed class ProcessRunner(TimeSpan timeout)
{
    public int MaxOutputBytes { get; init; } = int.MaxValue;

    public int MaxErrorBytes { get; init; } = int.MaxValue;

    /// <summary>What <see cref="Run"/> writes to a redirected standard input. It must fit into a pipe.</summary>
    public string Input { get; init; } = "";

    /// <summary>Whether a timeout also kills the program's descendants.</summary>
    public bool KillsProcessTree { get; init; }

    /// <summary>Whether a run lasts until the output is closed. If false, it ends as soon as the program exits.</summary>
    public bool WaitsForOutput { get; init; } = true;

    /// <summary>
    /// Describes a start with pipes for all three streams, and with only <c>PATH</c> and the given variables. The agent's own variables
    /// may hold passwords, systemd's socket, and settings of the .NET runtime.
    /// </summary>
    public static ProcessStartInfo Isolated(string program, string[] arguments, IEnumerable<(string Name, string Value)> variables)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment.Clear();
        start.Environment["PATH"] = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
        foreach (var (name, value) in variables) start.Environment[name] = value;
        return start;
    }

    /// <summary>Returns the first bytes of a stream and discards the rest, because a program blocks when its pipe is full.</summary>
    public static async Task<byte[]> ReadAsync(Stream stream, int maxBytes, CancellationToken cancel)
    {
        using var kept = new MemoryStream();
        var buffer = new byte[4096];
        while (await stream.ReadAsync(buffer, cancel).ConfigureAwait(false) is > 0 and var count)
            kept.Write(buffer, 0, Math.Min(count, maxBytes - (int)kept.Length));
        return kept.ToArray();
    }

    /// <summary>Blocks until the program has ended. The standard output is always collected.</summary>
    /// <exception cref="Win32Exception">The program cannot be started.</exception>
    public ProcessOutcome Run(ProcessStartInfo start, CancellationToken cancel = default)
    {
        start.RedirectStandardOutput = true;
        using var process = Process.Start(start)!;
        if (start.RedirectStandardInput) WriteInput(process.StandardInput);
        var output = ReadAsync(process.StandardOutput.BaseStream, MaxOutputBytes, CancellationToken.None);
        var errorStream = start.RedirectStandardError ? process.StandardError.BaseStream : Stream.Null;
        var errors = ReadAsync(errorStream, MaxErrorBytes, CancellationToken.None);
        var exit = process.WaitForExitAsync(CancellationToken.None);
        if (EndsInTime(WaitsForOutput ? Task.WhenAll(exit, output, errors) : exit, cancel)) return new(process.ExitCode, output, errors);
        process.Kill(KillsProcessTree);
        return new(null, output, errors);
    }

    private void WriteInput(StreamWriter input)
    {
        try
        {
            using (input) input.Write(Input);
        }
        catch (IOException)
        {
            // The program has ended without reading its input, and its exit code says why.
        }
    }

    private bool EndsInTime(Task run, CancellationToken cancel)
    {
        try
        {
            return run.Wait(timeout, cancel);
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }
}

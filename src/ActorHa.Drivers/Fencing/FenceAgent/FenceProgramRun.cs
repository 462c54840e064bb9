using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Text;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Fencing.FenceAgent;

/// <summary>How a run of an agent ended.</summary>
internal enum FenceProgramOutcome
{
    /// <summary>The agent was not told what to do: it did nothing and will do nothing.</summary>
    NotStarted,

    /// <summary>The agent exited by itself.</summary>
    Exited,

    /// <summary>The agent was ended by a signal, at the deadline or by somebody else.</summary>
    Killed,

    /// <summary>The agent was killed because its output exceeded the limit.</summary>
    Flooded,
}

/// <summary>The result of one run of a fence agent or of ipmitool.</summary>
/// <param name="End">How the program ended.</param>
/// <param name="ExitCode">The exit code; -1 if there is none.</param>
/// <param name="Output">The program's standard output; may hold secrets until it went through a <see cref="SecretRedactor"/>.</param>
/// <param name="Errors">The program's standard error; likewise.</param>
/// <param name="Why">The reason, if the program did not exit by itself.</param>
/// <param name="Gone">Ends when the agent and all that it started are gone.</param>
internal sealed record FenceProgramRun(FenceProgramOutcome End, int ExitCode, string Output, string Errors, string Why, Task Gone)
{
    private const int Sigkill = 9;

    /// <summary>How long after the deadline timeout(1) kills the program, in case ActorHa's agent is frozen or dead.</summary>
    private static readonly TimeSpan Guard = TimeSpan.FromSeconds(1);

    /// <summary>After SIGKILL a process is gone at once, unless it waits for a disk.</summary>
    private static readonly TimeSpan KillTime = TimeSpan.FromSeconds(2);

    /// <summary>ipmitool repeats an unanswered logout after a second, and would go on until the deadline.</summary>
    private static readonly TimeSpan LogoutTime = TimeSpan.FromSeconds(1.5);

    private static readonly string[] OwnNamespace = ["/usr/bin/unshare", "--fork", "--pid", "--kill-child", "--"];

    /// <summary>The result for a program that was not started.</summary>
    public static FenceProgramRun Not(string why) => new(FenceProgramOutcome.NotStarted, -1, "", "", why, Task.CompletedTask);

    /// <summary>Runs a program under a hard deadline and gives back how it ended, always after it has ended.</summary>
    /// <param name="program">Path of the agent.</param>
    /// <param name="input">
    /// Supplies the standard input. It is called after the process has started, which is the last moment at which a command can be
    /// withheld. Null withholds it.
    /// </param>
    /// <param name="deadline">The time limit, from the start of the process.</param>
    /// <param name="maxBytes">The limit for each of standard output and standard error.</param>
    /// <param name="cancel">Kills the program, as the deadline does.</param>
    /// <param name="complete">Adds the program's arguments and variables, if it has any.</param>
    /// <param name="isDone">Says from the standard error so far that the program has done its work, and only has to log out.</param>
    /// <remarks>
    /// The program is the first process of its own PID namespace (unshare(1) of util-linux). When it exits, the kernel kills all its
    /// descendants, even those that left its process group, as ssh does under a pseudo terminal. Only then does unshare return. timeout(1)
    /// of coreutils wraps both in their own process group, and enforces the deadline even if ActorHa's agent is frozen or dead. The
    /// environment is cleared, because it may hold secrets.
    /// </remarks>
    public static async Task<FenceProgramRun> RunAsync(
        string program,
        Func<string?> input,
        TimeSpan deadline,
        int maxBytes,
        CancellationToken cancel,
        Action<ProcessStartInfo>? complete = null,
        Func<string, bool>? isDone = null)
    {
        if (!File.Exists(program)) return Not($"there is no {program}");
        if (deadline <= TimeSpan.Zero || cancel.IsCancellationRequested) return Not("no time left");
        var process = new Process { StartInfo = StartInfo(program, deadline) };
        complete?.Invoke(process.StartInfo);
        try
        {
            process.Start();
        }
        catch (Win32Exception e)
        {
            process.Dispose();
            return Not($"{program} cannot be started: {e.Message}");
        }
        return await SuperviseAsync(process, input, deadline, maxBytes, isDone, cancel);
    }

    /// <summary>The command line of the program, wrapped in timeout(1) and unshare(1).</summary>
    internal static ProcessStartInfo StartInfo(string program, TimeSpan deadline)
    {
        var start = new ProcessStartInfo("/usr/bin/timeout")
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = "/",
        };
        var seconds = (deadline + Guard).TotalSeconds.ToString("0.000", CultureInfo.InvariantCulture);
        string[] arguments = ["-s", "KILL", seconds, .. OwnNamespace, program];
        foreach (var argument in arguments) start.ArgumentList.Add(argument);
        start.Environment.Clear();
        start.Environment["PATH"] = "/usr/sbin:/usr/bin:/sbin:/bin";
        start.Environment["LC_ALL"] = "C.UTF-8";
        // Agents that speak ssh look there for known hosts and keys.
        start.Environment["HOME"] =
            Environment.GetFolderPath(Environment.SpecialFolder.UserProfile) is { Length: > 0 } home ? home : "/root";
        return start;
    }

    /// <summary>Leaves unshare(1) out, which needs root. The process group is enough for a program that starts no other.</summary>
    internal static void RemoveNamespace(ProcessStartInfo start) => Array.ForEach(OwnNamespace, word => start.ArgumentList.Remove(word));

    private static async Task<FenceProgramRun> SuperviseAsync(
        Process process, Func<string?> input, TimeSpan deadline, int maxBytes, Func<string, bool>? isDone, CancellationToken cancel)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        over.CancelAfter(deadline);
        var flood = new TaskCompletionSource();
        var done = new TaskCompletionSource();
        // Take the streams and the pid first, because GoneAsync disposes of the process when it exits.
        var stdin = process.StandardInput.BaseStream;
        var output = ReadOutputAsync(process.StandardOutput.BaseStream, maxBytes, flood);
        var errors = ReadOutputAsync(process.StandardError.BaseStream, maxBytes, flood, isDone is null ? null : NoteErrors);
        var group = process.Id;
        var gone = GoneAsync(process, output, errors);

        var end = FenceProgramOutcome.Killed;
        string? why = null;
        if (!await WriteInputAsync(stdin, input())) (end, why) = (FenceProgramOutcome.NotStarted, "it was held back");
        try
        {
            if (why is null && await Task.WhenAny(gone, flood.Task, done.Task).WaitAsync(over.Token) == done.Task)
                over.CancelAfter(LogoutTime);
            if (why is null && await Task.WhenAny(gone, flood.Task).WaitAsync(over.Token) != gone)
                (end, why) = (FenceProgramOutcome.Flooded, $"it printed more than {maxBytes} bytes");
        }
        catch (OperationCanceledException)
        {
            why = cancel.IsCancellationRequested ? "ended before it was done" : $"killed after {deadline.TotalSeconds:0.#} s";
        }
        if (why is not null && !gone.IsCompleted) Kill(process, group);
        if (!await gone.EndsWithinAsync(KillTime, CancellationToken.None))
            return new(end, -1, "", "", $"{why}, but it has not exited yet: it is blocked in the kernel", gone);
        if (end == FenceProgramOutcome.Flooded) return new(end, -1, "", "", why!, gone);
        var (code, outputText, errorText) = (await gone, await output, await errors);
        return why is not null ? new(end, -1, outputText, errorText, why, gone)
            : code > 128 ? new(end, code, outputText, errorText, $"ended by signal {code - 128}", gone)
            : new(FenceProgramOutcome.Exited, code, outputText, errorText, "", gone);

        void NoteErrors(string text)
        {
            if (isDone!(text)) done.TrySetResult();
        }
    }

    /// <summary>The exit code, when the process has ended and nothing holds its pipes any more.</summary>
    private static async Task<int> GoneAsync(Process process, params Task[] pipes)
    {
        using (process)
        {
            await process.WaitForExitAsync(CancellationToken.None);
            await Task.WhenAll(pipes);
            return process.ExitCode;
        }
    }

    private static async Task<bool> WriteInputAsync(Stream stdin, string? text)
    {
        try
        {
            await using (stdin)
            {
                if (text is not null) await stdin.WriteAsync(Encoding.UTF8.GetBytes(text));
            }
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException)
        {
            // The program has exited without reading its input. Its exit code tells the result.
        }
        return text is not null;
    }

    /// <summary>Reads a stream to its end, up to the limit. Beyond that it signals the caller, which kills the program.</summary>
    private static async Task<string> ReadOutputAsync(Stream stream, int maxBytes, TaskCompletionSource flood, Action<string>? note = null)
    {
        var (kept, buffer) = (new MemoryStream(), new byte[4096]);
        int read;
        while ((read = await stream.ReadAsync(buffer, CancellationToken.None)) > 0)
        {
            if (kept.Length + read > maxBytes) flood.TrySetResult();
            else kept.Write(buffer, 0, read);
            note?.Invoke(Encoding.UTF8.GetString(kept.ToArray()));
        }
        return Encoding.UTF8.GetString(kept.ToArray());
    }

    /// <summary>Kills the group. Where timeout(1) has not made it yet, it has not started the agent either.</summary>
    private static void Kill(Process process, int group)
    {
        if (LinuxNative.Kill(-group, Sigkill) == 0) return;
        try
        {
            process.Kill();
        }
        catch (Exception e) when (e is InvalidOperationException or Win32Exception)
        {
            // The process has already exited.
        }
    }
}

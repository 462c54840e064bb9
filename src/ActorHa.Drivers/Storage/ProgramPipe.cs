using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors;

namespace ActorHa.Drivers.Storage;

/// <summary>Passes one program's output to another. The bytes go through this process, so both programs end when it dies.</summary>
/// <param name="stallTimeout">How long no byte may pass.</param>
internal sealed class ProgramPipe(TimeSpan stallTimeout)
{
    private const int BufferBytes = 64 << 10, MaxErrorBytes = 4096;
    private static readonly TimeSpan WatchEvery = TimeSpan.FromSeconds(1), KilledWithin = TimeSpan.FromSeconds(30);

    private long _lastProgress = Stopwatch.GetTimestamp();

    /// <summary>Blocks until both programs have ended.</summary>
    /// <param name="sender">The first program, with its arguments.</param>
    /// <param name="receiver">The second.</param>
    /// <param name="watch">Is called every second. It stops both programs by throwing.</param>
    /// <exception cref="IOException">A program has failed or stalled.</exception>
    public void Run(string[] sender, string[] receiver, Action watch)
    {
        using var from = Start(sender);
        using var to = Start(receiver);
        var (sent, received) = (ResultOf(from), ResultOf(to));
        _ = ProcessRunner.ReadAsync(to.StandardOutput.BaseStream, maxBytes: 0, CancellationToken.None);
        var passing = Task.Factory.StartNew(() => Pass(from, to), default, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        var ended = Task.WhenAll(passing, sent, received);
        try
        {
            while (!ended.Wait(WatchEvery))
            {
                watch();
                if (Stopwatch.GetElapsedTime(Volatile.Read(ref _lastProgress)) > stallTimeout)
                    throw new StorageTimeoutException($"{Path.GetFileName(sender[0])} has sent nothing for {Spans.Of(stallTimeout)}");
            }
        }
        catch
        {
            from.Kill(entireProcessTree: true);
            to.Kill(entireProcessTree: true);
            ended.Wait(KilledWithin);
            throw;
        }

        // A receiver that fails also makes the sender fail, and knows why.
        StorageSystem.Checked(receiver[0], received.Result with { Errors = $"{received.Result.Errors.Trim()} {sent.Result.Errors}" });
        StorageSystem.Checked(sender[0], sent.Result);
    }

    private void Pass(Process from, Process to)
    {
        var buffer = new byte[BufferBytes];
        try
        {
            using var output = from.StandardOutput.BaseStream;
            using var input = to.StandardInput.BaseStream;
            while (output.Read(buffer) is > 0 and var count)
            {
                input.Write(buffer, 0, count);
                Volatile.Write(ref _lastProgress, Stopwatch.GetTimestamp());
            }
        }
        catch (IOException)
        {
            // The receiver has ended, and its exit code says why.
        }
    }

    private static async Task<ProgramResult> ResultOf(Process process)
    {
        var errors = await ProcessRunner.ReadAsync(process.StandardError.BaseStream, MaxErrorBytes, CancellationToken.None);
        await process.WaitForExitAsync();
        return new(process.ExitCode, "", Encoding.UTF8.GetString(errors));
    }

    private static Process Start(string[] words)
    {
        var program = ProgramLocator.OnPath(words[0]) ?? throw new IOException($"{words[0]} is not installed");
        try
        {
            return Process.Start(ProcessRunner.Isolated(program, words[1..], []))!;
        }
        catch (Win32Exception e)
        {
            throw new IOException($"{program} cannot be started: {e.Message}", e);
        }
    }
}

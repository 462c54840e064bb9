using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text.Json;
using ActorHa.Agent.Os;
using ActorHa.Core;

namespace ActorHa.Agent.Health;

/// <summary>Runs a program whose exit code says whether a guest answers. The codes are those of monitoring plugins.</summary>
internal static class CommandProbe
{
    /// <summary>
    /// The exit codes that say nothing about the guest: a plugin's UNKNOWN, and a shell's for a program that it cannot run.
    /// </summary>
    private static readonly int[] CannotCheck = [3, 126, 127];

    /// <summary>A child that has inherited the output may keep it open after the program has exited.</summary>
    private static readonly TimeSpan OutputWithin = TimeSpan.FromSeconds(0.2);

    /// <summary>The secrets become variables, because every user of this member can read a program's arguments.</summary>
    public static async Task<ProbeAnswer> RunAsync(
        ProbeConfig probe, IReadOnlyList<(string Name, string Value)> secrets, VmName vm, MemberName? host, CancellationToken cancel)
    {
        var words = JsonSerializer.Deserialize<string[]>(probe.Target)!;
        var filter = new SecretFilter();
        filter.HideArguments(words);
        foreach (var (_, value) in secrets) filter.Hide(value);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        timeout.CancelAfter(probe.Timeout);
        Process program;
        try
        {
            program = ConfiguredProgramRunner.Start(words, [("ACTORHA_VM", vm.Value), ("ACTORHA_HOST", host?.Value ?? ""), .. secrets]);
        }
        catch (Win32Exception e)
        {
            return new(ProbeOutcome.Unknown, $"{words[0]} cannot be started ({Marshal.GetPInvokeErrorMessage(e.NativeErrorCode)})");
        }

        using (program)
        {
            try
            {
                program.StandardInput.Close();
                var output = ConfiguredProgramRunner.BeginningAsync(program.StandardOutput.BaseStream, filter, timeout.Token);
                _ = program.StandardError.BaseStream.CopyToAsync(Stream.Null, timeout.Token);
                await program.WaitForExitAsync(timeout.Token);
                if (program.ExitCode == 0) return ProbeAnswer.Ok;
                await output.EndsWithinAsync(OutputWithin, cancel);
                var said = output is { IsCompletedSuccessfully: true, Result.Length: > 0 } ? $": {output.Result}" : "";
                // An exit code does not say whether the guest was reached.
                var outcome = CannotCheck.Contains(program.ExitCode) ? ProbeOutcome.Unknown : ProbeOutcome.Unreachable;
                return new(outcome, $"{words[0]} exited with code {program.ExitCode}{said}");
            }
            catch (OperationCanceledException)
            {
                program.Kill(entireProcessTree: true);
                return new(ProbeOutcome.Unreachable, $"{words[0]} has not exited within {Spans.Of(probe.Timeout)}");
            }
            finally
            {
                await timeout.CancelAsync();
            }
        }
    }
}

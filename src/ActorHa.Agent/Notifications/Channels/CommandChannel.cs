using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using ActorHa.Agent.Notifications.Formats;
using ActorHa.Agent.Os;
using ActorHa.Core;

namespace ActorHa.Agent.Notifications.Channels;

/// <summary>Runs a program with the notification on its standard input and in its environment.</summary>
internal static class CommandChannel
{
    public static Task RunAsync(NotifyConfig channel, Notice notice, CancellationToken cancel) =>
        RunAsync([.. channel.List("command")], JsonFormat.Serialize(notice), notice, cancel);

    public static async Task RunAsync(string[] words, string input, Notice notice, CancellationToken cancel)
    {
        var filter = new SecretFilter();
        filter.HideArguments(words);
        using var program = Start(words, notice);
        try
        {
            var said = ConfiguredProgramRunner.BeginningAsync(program.StandardError.BaseStream, filter, cancel);
            _ = program.StandardOutput.BaseStream.CopyToAsync(Stream.Null, cancel);
            await WriteAsync(program, input, cancel);
            await program.WaitForExitAsync(cancel);
            if (program.ExitCode == 0) return;
            throw new NotificationDeliveryException($"{words[0]} exited with code {program.ExitCode}: {await said}");
        }
        catch (OperationCanceledException)
        {
            program.Kill(entireProcessTree: true);
            throw;
        }
    }

    private static Process Start(string[] words, Notice notice)
    {
        (string, string)[] variables =
        [
            ("NOTICE_KIND", JsonFormat.NameOf(notice.Kind)),
            ("NOTICE_TITLE", NotificationText.Title(notice)),
            ("NOTICE_TEXT", NotificationText.Text(notice)),
        ];
        try
        {
            return ConfiguredProgramRunner.Start(words, variables);
        }
        catch (Win32Exception e)
        {
            var why = Marshal.GetPInvokeErrorMessage(e.NativeErrorCode);
            throw new NotificationDeliveryException(
                $"{words[0]} cannot be started ({why}): it must exist and be executable on every member");
        }
    }

    private static async Task WriteAsync(Process program, string input, CancellationToken cancel)
    {
        try
        {
            await program.StandardInput.WriteAsync(input.AsMemory(), cancel);
            program.StandardInput.Close();
        }
        catch (IOException)
        {
            // The program does not read its input.
        }
    }
}

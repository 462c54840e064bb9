using ActorHa.Cli.Doctor;
using ActorHa.Ports.Api;
using ActorHa.Setup;
using ActorHa.Setup.Checks;

namespace ActorHa.Cli.Setup;

/// <summary>Adjusts or reports this machine's settings for <c>init</c> and <c>join</c>. No step makes those commands fail.</summary>
internal static class RemainingSetupSteps
{
    /// <summary>Masks systemd's sleep targets on a host, if that was chosen for the cluster or is confirmed now.</summary>
    /// <param name="terminal">This machine and its operator.</param>
    /// <param name="mayAsk">Whether a person at a terminal is asked.</param>
    /// <param name="answer">The answer for this host, if an option has given one.</param>
    /// <returns>Whether any were masked.</returns>
    public static bool DisableSleep(Terminal terminal, bool mayAsk, bool? answer = null)
    {
        var targets = SleepCheck.Unmasked(terminal.Host.At("/"));
        if (targets.Count == 0 || answer == false) return false;
        if (answer is null && !File.Exists(new SetupFiles(terminal.Host).DisableSleep))
        {
            if (!mayAsk || !terminal.InputIsTerminal) return false;
            terminal.Out.Write("A host that can sleep cannot be fenced. Disable sleep here? [Y/n] ");
            terminal.Out.Flush();
            if (terminal.In.ReadLine()?.Trim().ToLowerInvariant() is not ("" or "y" or "yes")) return false;
        }

        var why = terminal.Host.Run("systemctl", ["mask", .. targets]);
        terminal.Out.WriteLine(Terminal.Plain(why is null ? $"Masked {string.Join(", ", targets)}." : $"Sleep was not disabled: {why}"));
        return why is null;
    }

    /// <summary>Prints findings with their fixes below a heading; nothing if there are none.</summary>
    public static void Print(Terminal terminal, string heading, IEnumerable<FindingDto> findings)
    {
        foreach (var (index, finding) in findings.Index())
        {
            if (index == 0) terminal.Out.WriteLine(Terminal.Plain(heading));
            terminal.Out.WriteLine(Terminal.Plain($"- {finding.Problem}"));
            DoctorCommand.PrintFix(terminal.Out, "  ", finding.Fix);
        }
    }
}

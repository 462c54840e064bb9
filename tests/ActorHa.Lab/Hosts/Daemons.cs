using System.Globalization;

namespace ActorHa.Lab;

/// <summary>
/// Tells a program that has become a daemon from the one that still makes it: for a moment both show the same arguments. A daemon's session
/// has lost its first process.
/// </summary>
internal static class Daemons
{
    /// <summary>Whether a process with these arguments only waits until its daemon runs, or is about to become a script.</summary>
    /// <param name="table">Where the process table is.</param>
    /// <param name="pid">The process.</param>
    /// <param name="arguments">What it was started with.</param>
    /// <exception cref="IOException">It is gone.</exception>
    public static bool IsOnTheWay(string table, int pid, IReadOnlyList<string> arguments)
    {
        var isDaemon = arguments.Contains("-daemonize");
        var mayFork = isDaemon || arguments.Any(a => a.StartsWith("tap,", StringComparison.Ordinal));
        if (mayFork && IsAboutToRunScript(table, pid, arguments)) return true;
        if (!isDaemon) return false;
        var session = int.Parse(Stat(table, pid)[3], CultureInfo.InvariantCulture);
        if (session == pid) return true;
        try
        {
            return session > 0 && Stat(table, session)[0] is not ("Z" or "X");
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>
    /// QEMU forks to run a tap device's script, or the command that saves or loads its memory for the Proxmox stand-in. Until that is
    /// executed, the child has its parent's arguments.
    /// </summary>
    private static bool IsAboutToRunScript(string table, int pid, IReadOnlyList<string> arguments) =>
        File.ReadAllText($"{table}/{Stat(table, pid)[1]}/cmdline").TrimEnd('\0') == string.Join('\0', arguments).TrimEnd('\0');

    /// <summary>State, parent, group, session, …: what stands behind the name, which may hold anything.</summary>
    private static string[] Stat(string table, int pid)
    {
        var text = File.ReadAllText($"{table}/{pid}/stat");
        return text[(text.LastIndexOf(')') + 2)..].Split(' ');
    }
}

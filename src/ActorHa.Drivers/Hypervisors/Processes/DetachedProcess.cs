using System.ComponentModel;
using System.Runtime.InteropServices;

namespace ActorHa.Drivers.Hypervisors.Processes;

/// <summary>
/// Starts a program that outlives the agent. It gets its own session, no pipes, default signal handling, and normal scheduling and OOM
/// priority. There is no shell or wrapper, so the returned pid is the program's.
/// </summary>
/// <remarks>
/// .NET's <c>Process</c> class passes on the agent's output, cannot create a session, and takes a lock that all children share. posix_spawn
/// (which uses vfork) takes a millisecond. All of the agent's descriptors are close-on-exec.
/// </remarks>
internal static class DetachedProcess
{
    private const short SetSigDef = 0x04, SetSigMask = 0x08, SetScheduler = 0x20, SetSid = 0x80;

    /// <summary>Room for glibc's and musl's structures (the largest, posix_spawnattr_t, has 336 bytes).</summary>
    private const int StructBytes = 1024;

    /// <exception cref="Win32Exception">The program could not be executed; its code is errno.</exception>
    internal static int Start(string program, IReadOnlyList<string> arguments, string logFile) => Start(program, arguments, logFile, []);

    /// <param name="program">The program's path.</param>
    /// <param name="arguments">The program's arguments.</param>
    /// <param name="logFile">The file for its standard output and error.</param>
    /// <param name="environment">Variables of its environment, <c>NAME=value</c>, beside those that every program gets.</param>
    /// <exception cref="Win32Exception">The program could not be executed; its code is errno.</exception>
    internal static int Start(string program, IReadOnlyList<string> arguments, string logFile, IReadOnlyList<string> environment)
    {
        var attributes = Marshal.AllocHGlobal(StructBytes);
        var actions = Marshal.AllocHGlobal(StructBytes);
        var argv = NativeStrings([program, .. arguments]);
        var envp = NativeStrings([.. BasicEnvironment(), .. environment]);
        try
        {
            _ = LinuxNative.AttrInit(attributes);
            _ = LinuxNative.ActionsInit(actions);
            var all = new byte[128];
            Array.Fill(all, (byte)0xff);
            var ordinary = 0;
            Check(LinuxNative.AttrSetFlags(attributes, SetSigDef | SetSigMask | SetScheduler | SetSid));
            Check(LinuxNative.AttrSetSigDefault(attributes, all));
            Check(LinuxNative.AttrSetSigMask(attributes, new byte[128]));
            Check(LinuxNative.AttrSetSchedPolicy(attributes, 0));
            Check(LinuxNative.AttrSetSchedParam(attributes, ref ordinary));
            Check(LinuxNative.ActionsOpen(actions, 0, "/dev/null", LinuxNative.OReadOnly, 0));
            Check(LinuxNative.ActionsOpen(actions, 1, logFile, LinuxNative.OWriteOnly | LinuxNative.OCreate | LinuxNative.OAppend, 0x180));
            Check(LinuxNative.ActionsDup2(actions, 1, 2));
            Check(LinuxNative.PosixSpawn(out var pid, program, actions, attributes, argv, envp));
            ResetPriority(pid);
            return pid;
        }
        finally
        {
            _ = LinuxNative.AttrDestroy(attributes);
            _ = LinuxNative.ActionsDestroy(actions);
            Marshal.FreeHGlobal(attributes);
            Marshal.FreeHGlobal(actions);
            Array.ForEach(argv, Marshal.FreeCoTaskMem);
            Array.ForEach(envp, Marshal.FreeCoTaskMem);
        }
    }

    /// <summary>
    /// Keeps guests from inheriting the agent's raised priority. Failures are ignored, because safety does not depend on it.
    /// </summary>
    private static void ResetPriority(int pid)
    {
        _ = LinuxNative.SetPriority(0, pid, 0);
        try
        {
            File.WriteAllText($"/proc/{pid}/oom_score_adj", "0");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
        }
    }

    private static List<string> BasicEnvironment()
    {
        // Pass on only basic variables. The others may hold passwords of fence devices, or are meant for the agent alone (systemd's
        // NOTIFY_SOCKET).
        var list = new List<string>();
        foreach (System.Collections.DictionaryEntry variable in Environment.GetEnvironmentVariables())
            if (variable.Key is string name && IsPassedOn(name)) list.Add($"{name}={variable.Value}");
        return list;

        static bool IsPassedOn(string name) =>
            name is "PATH" or "HOME" or "LANG" or "TZ" or "TMPDIR" or "LD_LIBRARY_PATH"
            || name.StartsWith("LC_", StringComparison.Ordinal)
            || name.StartsWith("QEMU_", StringComparison.Ordinal);
    }

    private static nint[] NativeStrings(IEnumerable<string> texts) => [.. texts.Select(Marshal.StringToCoTaskMemUTF8), 0];

    private static void Check(int error)
    {
        if (error != 0) throw new Win32Exception(error);
    }
}

using System.Diagnostics;
using ActorHa.Core;
using ActorHa.Drivers.Fencing.FenceAgent;

namespace ActorHa.Drivers.Fencing.Ipmi;

/// <summary>
/// Runs ipmitool against one BMC. Each run is one IPMI 2.0 session, and reads its commands from standard input. ipmitool repeats lost
/// datagrams by itself. The caller runs one at a time, because a BMC has room for only a few sessions.
/// </summary>
internal sealed class IpmiTool(IpmiOptions options, string address, string password, TimeProvider time)
{
    private const int MaxOutput = 64 * 1024;

    /// <summary>The shortest wait for one answer, and the time that is left for repeating a lost datagram.</summary>
    private const int SpareSeconds = 2;

    private static readonly Lazy<string?> Home = new(MakeHome);

    /// <summary>
    /// A suite is always named: otherwise ipmitool asks the BMC for its suites, and waits 10 s for one that ignores the question
    /// (ipmitool issue 199).
    /// </summary>
    private int _cipher = options.Cipher ?? 17;

    private bool _hasLoggedIn;

    /// <summary>The last run in which the BMC has refused the user or the password. During the pause it stands for every run.</summary>
    private FenceProgramRun? _refused;

    /// <summary>The pause after a refused login.</summary>
    internal LoginPause Pause { get; } = new(time);

    /// <summary>Runs commands, with the other cipher suite too if the BMC refuses the first.</summary>
    /// <param name="commands">Gives their lines when the process waits for them; null = send none.</param>
    /// <param name="timeout">For all of it.</param>
    /// <param name="cancel">Kills the process.</param>
    internal async Task<FenceProgramRun> RunAsync(Func<string?> commands, TimeSpan timeout, CancellationToken cancel)
    {
        if (Pause.Lasts) return _refused!;
        var began = Stopwatch.GetTimestamp();
        var run = await OnceAsync();
        if (options.Cipher is null && RefusesCipher(run)) run = await OnceAsync();
        if (Says(run, "RAW REQ")) Pause.NoteSuccess();
        else if (RefusesPassword(run) || RefusesUser(run))
        {
            _refused = run;
            Pause.NoteRefusal();
        }
        return run;

        async Task<FenceProgramRun> OnceAsync()
        {
            var left = timeout - Stopwatch.GetElapsedTime(began);
            var once = await FenceProgramRun.RunAsync(
                options.Program, commands, left, MaxOutput, cancel, start => Complete(start, left), IsDone);
            _hasLoggedIn |= Says(once, "RAW REQ");
            // Some BMCs offer a suite that they then cannot use (ipmitool issue 363), so any failure counts until one has worked.
            var isInDoubt = RefusesCipher(once) || !_hasLoggedIn;
            if (options.Cipher is null && isInDoubt) _cipher = _cipher == 17 ? 3 : 17;
            return once;
        }
    }

    /// <summary>Why a run has failed. Only with <c>-v</c> does ipmitool tell a wrong password from a BMC that is silent.</summary>
    internal string WhyFailed(FenceProgramRun run)
    {
        if (run.End is FenceProgramOutcome.NotStarted or FenceProgramOutcome.Flooded) return run.Why;
        if (RefusesPassword(run)) return $"the BMC refuses the password of {options.User}, {Pause.Note}";
        if (RefusesUser(run)) return $"the BMC does not know the user {options.User}, or has disabled it for IPMI over LAN";
        if (Says(run, "insufficient resources")) return "the BMC has no free session: close its other IPMI sessions, or wait a minute";
        if (Says(run, "role", "Set Session Privilege Level", "rsp=0xd4"))
            return $"the BMC does not give {options.User} the privilege {options.Privilege}";
        if (RefusesCipher(run)) return $"the BMC refuses {(options.Cipher is { } own ? $"cipher suite {own}" : "cipher suites 17 and 3")}";
        if (Says(run, "does not support IPMI v2")) return "the BMC only has IPMI 1.5: use the fence agent fence_ipmilan";
        if (IsUnanswered(run))
            return "the BMC does not answer: it has no power or no network, or IPMI over LAN is turned off; "
                + "if it is only slow, increase the device's timeout";
        return PlainText.Short($"ipmitool says: {run.Errors.TrimEnd().Split('\n')[^1]}");
    }

    /// <summary>
    /// What ipmitool has logged from the chassis command on, which is the last of each run; empty if it has not got so far. The exit code
    /// says less: it is 1 if any command has failed (<c>ipmi_exec_main</c>), and there is none after an unanswered logout.
    /// </summary>
    internal static string OfChassisCommand(string errors) =>
        errors.IndexOf("netfn=0x0 ", StringComparison.Ordinal) is >= 0 and var at ? errors[at..] : "";

    /// <summary>Whether the run has ended for lack of an answer. A BMC answers a wrong user or password.</summary>
    internal static bool IsUnanswered(FenceProgramRun run) =>
        (run.End == FenceProgramOutcome.Killed || Says(run, "Get Auth Capabilities error", "no response"))
        && !RefusesPassword(run)
        && !RefusesUser(run);

    private static bool IsDone(string errors)
    {
        var log = OfChassisCommand(errors);
        return log.Contains("RAW RSP", StringComparison.Ordinal) || log.Contains("rsp=0x", StringComparison.Ordinal);
    }

    /// <summary>
    /// After a missed answer, ipmitool begins the login again (<c>ipmi_lanplus_open</c>). It can then take the late answer for that of its
    /// second attempt, and find its proof invalid although the password is right.
    /// </summary>
    private static bool RefusesPassword(FenceProgramRun run) =>
        Says(run, "RAKP 2 HMAC is invalid", "invalid integrity check value") && !Says(run, "no response from RAKP");

    /// <summary>How long ipmitool waits for one answer, which is 1 s by default. A slower step of the login never succeeds.</summary>
    private static int AnswerSeconds(TimeSpan timeout) => Math.Max(SpareSeconds, (int)Math.Round(timeout.TotalSeconds) - SpareSeconds);

    private static bool RefusesUser(FenceProgramRun run) => Says(run, "unauthorized name");

    internal static bool Says(FenceProgramRun run, params string[] texts) =>
        texts.Any(text => run.Errors.Contains(text, StringComparison.Ordinal));

    /// <summary>Whether the BMC has refused to open the session. No password was tried, and no command was sent.</summary>
    private static bool RefusesCipher(FenceProgramRun run) =>
        Says(run, "Error in open session response message", "is not what we requested")
        && Says(run, "Unable to establish")
        && !Says(run, "insufficient resources");

    /// <summary>
    /// ipmitool spends most of its time on loading the names of all vendors. It prefers a list in the home folder, so it gets a short one.
    /// </summary>
    private static string? MakeHome()
    {
        const string home = "/run/actorha-ipmitool";
        try
        {
            var list = $"{Directory.CreateDirectory($"{home}/.local/usr/share/misc").FullName}/enterprise-numbers.txt";
            // An empty list is an error to ipmitool.
            AtomicFile.Write(list, "0\n  Reserved\n", durable: false, temporary: $"{list}.{Guid.NewGuid()}");
            return home;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>The password goes into a variable, because anybody can read a program's arguments.</summary>
    private void Complete(ProcessStartInfo start, TimeSpan timeout)
    {
        string[] words =
        [
            "-v", "-I", "lanplus", "-H", address, "-p", $"{options.Port}", "-U", options.User, "-E",
            "-L", options.Privilege.ToUpperInvariant(), "-C", $"{_cipher}", "-N", $"{AnswerSeconds(timeout)}", "exec", "/dev/stdin",
        ];
        // The witness's container has no root.
        if (!Environment.IsPrivilegedProcess) FenceProgramRun.RemoveNamespace(start);
        // Without line buffering, the answer would be lost if ipmitool is killed during its logout.
        start.ArgumentList.Insert(start.ArgumentList.Count - 1, "/usr/bin/stdbuf");
        start.ArgumentList.Insert(start.ArgumentList.Count - 1, "-oL");
        Array.ForEach(words, start.ArgumentList.Add);
        start.Environment["IPMI_PASSWORD"] = password;
        if (Home.Value is { } home) start.Environment["HOME"] = home;
    }
}

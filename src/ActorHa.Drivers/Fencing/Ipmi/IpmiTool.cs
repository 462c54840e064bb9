using System.Diagnostics;
using ActorHa.Core;
using ActorHa.Drivers.Fencing.FenceAgent;

namespace ActorHa.Drivers.Fencing.Ipmi;

/// <summary>
/// Runs ipmitool against one BMC. Each run is one IPMI 2.0 session, and reads its commands from standard input. ipmitool repeats lost
/// datagrams by itself. The caller runs one at a time, because a BMC has room for only a few sessions.
/// </summary>
internal sealed class IpmiTool(IpmiOptions options, string address, string password)
{
    private const int MaxOutput = 64 * 1024;

    private static readonly Lazy<string?> Home = new(MakeHome);

    /// <summary>
    /// A suite is always named: otherwise ipmitool asks the BMC for its suites, and waits 10 s for one that ignores the question
    /// (ipmitool issue 199).
    /// </summary>
    private int _cipher = options.Cipher ?? 17;

    private bool _hasLoggedIn;

    /// <summary>Runs commands, with the other cipher suite too if the BMC refuses the first.</summary>
    /// <param name="commands">Gives their lines when the process waits for them; null = send none.</param>
    /// <param name="timeout">For all of it.</param>
    /// <param name="cancel">Kills the process.</param>
    internal async Task<FenceProgramRun> RunAsync(Func<string?> commands, TimeSpan timeout, CancellationToken cancel)
    {
        var began = Stopwatch.GetTimestamp();
        var run = await OnceAsync();
        return options.Cipher is null && RefusesCipher(run) ? await OnceAsync() : run;

        async Task<FenceProgramRun> OnceAsync()
        {
            var left = timeout - Stopwatch.GetElapsedTime(began);
            var once = await FenceProgramRun.RunAsync(options.Program, commands, left, MaxOutput, cancel, Complete);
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
        if (Says(run, "RAKP 2 HMAC is invalid", "invalid integrity check value"))
            return $"the BMC refuses the password of {options.User}";
        if (Says(run, "unauthorized name")) return $"the BMC does not know the user {options.User}, or has disabled it for IPMI over LAN";
        if (Says(run, "insufficient resources")) return "the BMC has no free session: close its other IPMI sessions, or wait a minute";
        if (Says(run, "role", "Set Session Privilege Level", "rsp=0xd4"))
            return $"the BMC does not give {options.User} the privilege {options.Privilege}";
        if (RefusesCipher(run)) return $"the BMC refuses {(options.Cipher is { } own ? $"cipher suite {own}" : "cipher suites 17 and 3")}";
        if (Says(run, "does not support IPMI v2")) return "the BMC only has IPMI 1.5: use the fence agent fence_ipmilan";
        if (run.End == FenceProgramOutcome.Killed || Says(run, "Get Auth Capabilities error", "no response"))
            return "the BMC does not answer: it has no power or no network, or IPMI over LAN is turned off";
        return PlainText.Short($"ipmitool says: {run.Errors.TrimEnd().Split('\n')[^1]}");
    }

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
    private void Complete(ProcessStartInfo start)
    {
        string[] words =
        [
            "-v", "-I", "lanplus", "-H", address, "-p", $"{options.Port}", "-U", options.User, "-E",
            "-L", options.Privilege.ToUpperInvariant(), "-C", $"{_cipher}", "exec", "/dev/stdin",
        ];
        Array.ForEach(words, start.ArgumentList.Add);
        start.Environment["IPMI_PASSWORD"] = password;
        if (Home.Value is { } home) start.Environment["HOME"] = home;
    }
}

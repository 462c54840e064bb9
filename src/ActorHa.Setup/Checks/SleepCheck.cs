namespace ActorHa.Setup.Checks;

/// <summary>
/// Checks whether this host can be suspended or hibernated. Such a host is not protected: its fence device reports power off, its VMs fail
/// over, and they run twice when the host resumes. Masked targets are enough against both, because only root can get past them.
/// </summary>
public static class SleepCheck
{
    private static readonly string[] Targets = ["sleep.target", "suspend.target", "hibernate.target", "hybrid-sleep.target"];

    private static readonly char[] Blanks = [' ', '\n', '\t'];
    private static readonly string[] UnitFolders = ["etc/systemd/system", "run/systemd/system"];

    /// <summary>Looks at the kernel and at systemd. What cannot be read counts as "can sleep".</summary>
    /// <param name="root">Root of the file tree, for tests.</param>
    public static SleepCheckResult Look(string root = "/")
    {
        try
        {
            return Judge(root);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return new SleepCheckResult(true, $"it is unknown whether this host can sleep: {e.Message}");
        }
    }

    /// <summary>systemd's targets that could put this host to sleep.</summary>
    public static IReadOnlyList<string> Unmasked(string root) =>
        Words(root, "sys/power/state").Length == 0 ? [] : [.. Targets.Where(target => !IsMasked(root, target))];

    private static SleepCheckResult Judge(string root)
    {
        if (!Directory.Exists(Path.Combine(root, "sys/kernel")))
            return new SleepCheckResult(true, "it is unknown whether this host can sleep: there is no /sys");
        var state = Words(root, "sys/power/state");
        if (state.Length == 0) return new SleepCheckResult(false, "the kernel knows no sleep state");
        var open = Unmasked(root);
        return open.Count > 0
            ? new SleepCheckResult(true, $"not masked: {string.Join(", ", open)} (systemctl mask {string.Join(' ', open)})")
            : new SleepCheckResult(false, $"sleep targets are masked (the kernel offers {string.Join(' ', state)})");
    }

    private static string[] Words(string root, string path)
    {
        var file = Path.Combine(root, path);
        return File.Exists(file) ? File.ReadAllText(file).Split(Blanks, StringSplitOptions.RemoveEmptyEntries) : [];
    }

    // A masked unit is a link to /dev/null, or an empty file (systemd.unit(5)).
    private static bool IsMasked(string root, string target) =>
        UnitFolders
            .Select(folder => new FileInfo(Path.Combine(root, folder, target)))
            .Any(file => file.LinkTarget == "/dev/null" || (file is { Exists: true, LinkTarget: null, Length: 0 }));
}

/// <summary>Whether a host can sleep.</summary>
/// <param name="CanSleep">True if the host can sleep, or if that is unknown.</param>
/// <param name="Detail">Why, and what to do about it.</param>
public sealed record SleepCheckResult(bool CanSleep, string Detail);

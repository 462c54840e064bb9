using System.Globalization;

namespace ActorHa.Hooks;

/// <summary>
/// The files with which the agent lets the hook allow starts, including the permit for all VMs during maintenance. They are on a file
/// system in memory, so none survives a reboot.
/// </summary>
public static class StartPermits
{
    /// <summary>The folder is beside those of running VMs, whose names never begin with a dot.</summary>
    public const string Folder = ".permits";

    /// <summary>The permit's content for maintenance without a time limit.</summary>
    private const string Open = "open";

    /// <summary>Allows every start, for maintenance.</summary>
    /// <param name="permits">The folder with the permits.</param>
    /// <param name="until">When the permit expires, even if no agent runs; null for no limit.</param>
    public static void AllowAll(string permits, DateTimeOffset? until)
    {
        var text = until?.ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture) ?? Open;
        if (HookFileAccess.Read(ForAll(permits)) == $"{text}\n") return;
        Directory.CreateDirectory(permits);
        HookFileAccess.Write(ForAll(permits), $"{text}\n", HookFileAccess.Private, permits);
    }

    /// <summary>From now on each start needs a permit of its own.</summary>
    public static void AllowNoMore(string permits)
    {
        if (File.Exists(ForAll(permits))) File.Delete(ForAll(permits));
    }

    /// <summary>
    /// Records that the list of managed VMs has been brought up to date since the boot. Before that, it may lack a VM that was added while
    /// this host was down.
    /// </summary>
    public static void TrustList(string permits)
    {
        var mark = Path.Combine(permits, "trusted");
        if (File.Exists(mark)) return;
        Directory.CreateDirectory(permits);
        File.WriteAllText(mark, "");
    }

    private static string ForAll(string permits) => Path.Combine(permits, "all");
}

using System.Globalization;
using System.Text.RegularExpressions;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>Parses the output of <c>qm migrate</c>, which may still be running.</summary>
internal sealed partial class MigrationLog(string text)
{
    /// <summary>Whether the target's process was started, and the copy began.</summary>
    internal bool HasBegunCopy => text.Contains("starting online/live migration", StringComparison.Ordinal);

    /// <summary>Proxmox refuses to migrate this VM live, or to this node, for a reason that a boot there would avoid.</summary>
    internal bool HasLastingObstacle => LastingObstacle().IsMatch(text);

    /// <summary>The target's refusal of the VM for its hardware or version; null if there is none.</summary>
    internal HostRefusal? TargetRefusal => HostRefusal.In(text);

    /// <summary>The migration has changed nothing, because a replication job is running or has run within the same second.</summary>
    internal bool HasMetReplication => Replication().IsMatch(text);

    /// <summary>How much is copied; null before the first report. Pages that are sent again count again, so it stops at 99.</summary>
    internal int? Percent
    {
        get
        {
            if (Transferred().Matches(text) is not [.., var last]) return null;
            var (sent, total) = (Bytes(last.Groups[1].Value, last.Groups[2].Value), Bytes(last.Groups[3].Value, last.Groups[4].Value));
            return total > 0 ? (int)Math.Min(99, 100 * sent / total) : null;
        }
    }

    /// <summary>The hook's or the target's reason, or else the first error. The last lines only say that there were problems.</summary>
    internal string? Error => Find(Refusal()) ?? TargetRefusal?.Words ?? Find(FirstError());

    /// <summary>Reads a log file; empty if there is none yet.</summary>
    internal static MigrationLog Read(string file)
    {
        try
        {
            return new MigrationLog(File.ReadAllText(file));
        }
        catch (IOException)
        {
            return new MigrationLog("");
        }
    }

    private string? Find(Regex line) => line.Match(text) is { Success: true } found ? PlainText.Short(found.Groups[1].Value, 300) : null;

    private static double Bytes(string number, string unit) =>
        double.Parse(number, CultureInfo.InvariantCulture) * Math.Pow(1024, "BKMGT".IndexOf(unit[0]));

    [GeneratedRegex(@"transferred ([0-9]+(?:\.[0-9]+)?) (B|[KMGT]iB) of ([0-9]+(?:\.[0-9]+)?) (B|[KMGT]iB) VM-state")]
    private static partial Regex Transferred();

    /// <summary>The words of qemu-server's QemuMigrate.pm.</summary>
    [GeneratedRegex("can't (live )?migrate (running )?VM|not live migratable|Can't connect to destination address using")]
    private static partial Regex LastingObstacle();

    [GeneratedRegex("can't lock file '[^']*/pve-migrate-[0-9]+'|start time before last sync \\(([0-9]+) <= \\1\\)")]
    private static partial Regex Replication();

    [GeneratedRegex(@"\] (ActorHa .*)")]
    private static partial Regex Refusal();

    [GeneratedRegex(@"(?:ERROR: |(?=migration status error: ))(.*)")]
    private static partial Regex FirstError();
}

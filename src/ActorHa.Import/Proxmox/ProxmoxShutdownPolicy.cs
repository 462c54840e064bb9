using ActorHa.Configuration.Proxmox;
using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Import;

/// <summary>Imports what Proxmox VE's HA does with a node's guests at its shutdown: <c>ha: shutdown_policy=…</c>.</summary>
internal static class ProxmoxShutdownPolicy
{
    /// <summary>The file that has the setting.</summary>
    public const string FileName = "datacenter.cfg";

    private const string UpsWarning = "with shutdown = migrate, a UPS must run actorha cluster stop before it shuts the hosts down. "
        + "Otherwise they migrate guests to each other while the battery runs out (docs/operate.md)";

    /// <summary>ActorHa's policy for an explicit one of Proxmox VE; null if there is none, or it is not known.</summary>
    public static ShutdownPolicy? Read(ImportFile file, ImportReport report)
    {
        var lines = file.ReadText().Split('\n').Select(line => line.Split(':', 2, StringSplitOptions.TrimEntries)).ToList();
        var index = lines.FindLastIndex(line => line is ["ha", _]);
        if (index < 0 || new ProxmoxValue(lines[index][1])["shutdown_policy"] is not { } name) return null;
        var at = new Origin(file.Name, index + 1, 1);
        switch (name)
        {
            case "migrate":
                report.TakenOver(at, "shutdown_policy=migrate: a host's guests are migrated live when it shuts down");
                report.Unsafe(at, UpsWarning);
                return ShutdownPolicy.Migrate;
            case "freeze":
                report.TakenOver(at, "shutdown_policy=freeze: a host's guests are stopped when it shuts down, and wait for its return");
                return ShutdownPolicy.Freeze;
            case "failover":
                report.TakenOver(at, "shutdown_policy=failover: a host's guests are stopped when it shuts down, and start on another");
                return ShutdownPolicy.Release;
            default:
                var why = name == "conditional" ? "ActorHa treats a reboot like a power-off" : "it is not known";
                report.LeftOut(at, $"shutdown_policy={name}: {why}. A host's guests are stopped when it shuts down, and start on another");
                return null;
        }
    }
}

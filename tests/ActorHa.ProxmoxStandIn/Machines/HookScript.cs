using System.Diagnostics;
using ActorHa.ProxmoxStandIn.Replication;

namespace ActorHa.ProxmoxStandIn.Machines;

/// <summary><c>hookscript: STORAGE:snippets/FILE</c> (pve-guest-common 6.0.16). All storages have the same folder of scripts.</summary>
internal static class HookScript
{
    /// <summary><c>exec_hookscript</c> passes <c>ID PHASE</c> and the caller's environment. Only <c>pre-start</c> can fail.</summary>
    internal static void Call(StandInNode node, Configuration configuration, string id, string phase)
    {
        if (configuration["hookscript"] is not { } script) return;
        if ((WhyNot(node, script) ?? Run(node, script, id, phase)) is not { } why) return;
        var error = $"hookscript error for {id} on {phase}: {why}";
        if (phase == "pre-start") throw new PveException(error);
        Console.Error.WriteLine(error);
    }

    /// <summary><c>check_hookscript</c>, which activates the storage (pve-storage 9.1.26, <c>storage_check_enabled</c>).</summary>
    internal static string? WhyNot(StandInNode node, string script)
    {
        var storage = script.Split(':')[0];
        var settings = Section.Read(node, "storage.cfg").Find(section => section.Id == storage)?.Settings;
        if (settings is null && storage != "local") return $"storage '{storage}' does not exist";
        if (settings?.GetValueOrDefault("disable") == "1") return $"storage '{storage}' is disabled";
        var isForOthers = settings?.GetValueOrDefault("nodes")?.Split(',').Contains(node.Name) == false;
        if (isForOthers && storage != "local") return $"storage '{storage}' is not available on node '{node.Name}'";
        return File.Exists(FileOf(node, script)) ? null : $"script '{script}' does not exist";
    }

    private static string FileOf(StandInNode node, string script) => Path.Combine(node.Snippets, Path.GetFileName(script));

    private static string? Run(StandInNode node, string script, string id, string phase)
    {
        using var hook = Process.Start(FileOf(node, script), [id, phase]);
        hook.WaitForExit();
        return hook.ExitCode == 0 ? null : $"'{Path.GetFileName(script)} {id} {phase}' failed: exit code {hook.ExitCode}";
    }
}

using System.Diagnostics;

namespace ActorHa.ProxmoxStandIn.Machines;

/// <summary><c>hookscript: STORAGE:snippets/FILE</c> (pve-guest-common, <c>exec_hookscript</c>).</summary>
internal static class HookScript
{
    /// <summary>Calls it with <c>ID PHASE</c> and the caller's environment. Only <c>pre-start</c> can fail the task.</summary>
    internal static void Call(StandInNode node, Configuration configuration, string id, string phase)
    {
        if (configuration["hookscript"]?.Split("snippets/") is not [_, var file]) return;
        using var hook = Process.Start(Path.Combine(node.Snippets, file), [id, phase]);
        hook.WaitForExit();
        if (hook.ExitCode == 0) return;
        var error = $"hookscript error for {id} on {phase}: '{file} {id} {phase}' failed: exit code {hook.ExitCode}";
        if (phase == "pre-start") throw new PveException(error);
        Console.Error.WriteLine(error);
    }
}

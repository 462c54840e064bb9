using ActorHa.Ports.Api;

namespace ActorHa.Cli.Commands;

/// <summary>Waits until the hooks that the agents install by themselves guard every managed VM.</summary>
internal static class HookWaiter
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    /// <summary>Proxmox VE needs a second or two for each VM.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    /// <summary>Returns the exit code: <see cref="ExitCodes.NeedsAttention"/> if one does not in time.</summary>
    public static async Task<int> WaitAsync(CommandContext call)
    {
        var (clock, waiting) = (call.Terminal.Clock, new List<string>());
        for (var began = clock.GetTimestamp(); clock.GetElapsedTime(began) < Timeout; await Task.Delay(Pause, clock, call.Cancel))
        {
            var hadToWait = waiting.Count > 0;
            waiting = Waiting(await MemberReportQuery.WithStatusAsync(call));
            if (waiting.Count > 0) continue;
            if (hadToWait) await call.Terminal.Out.WriteLineAsync("the hooks are active");
            return ExitCodes.Ok;
        }
        var hosts = Terminal.Plain(string.Join(", ", waiting));
        await call.Terminal.Error.WriteLineAsync(
            $"actorha: observe mode has ended, but the hook is not known to be active on {hosts}: see actorha hook status");
        return ExitCodes.NeedsAttention;
    }

    private static List<string> Waiting((StatusDto Status, SiteDto? Site) now)
    {
        var hosts = now.Status.Members.Where(m => m.Role == "host")
            .ToDictionary(m => m.Name, m => now.Site?.Members.FirstOrDefault(word => word.Name == m.Name)?.Word?.Hooks);
        // Proxmox VE's VMs call the hook only once every host has it, so one host that will not get it ends the wait.
        var isHopeless = hosts.Values.SelectMany(hooks => hooks?.Hypervisors ?? [])
            .Any(hook => hook is { Driver: "proxmox", Installed: false, Due: false });
        return [.. hosts.Where(host => IsAwaited(host.Value)).Select(host => host.Key)];

        bool IsAwaited(HooksDto? hooks) =>
            hooks is null || hooks.Hypervisors.Any(hook => hook.Due && !(isHopeless && hook.Driver == "proxmox"));
    }
}

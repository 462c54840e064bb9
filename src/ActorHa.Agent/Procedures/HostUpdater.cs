using System.Text;
using ActorHa.Agent.Api;
using ActorHa.Core;
using ActorHa.Hooks;
using ActorHa.Ports;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Procedures;

/// <summary>
/// Runs this host's update command, and reboots the host. Requests must be signed with the hosts' key, which a witness does not have.
/// The command runs in a unit of its own, because it may upgrade ActorHa and so restart this agent.
/// </summary>
public sealed class HostUpdater(MemberName self, IReadOnlyList<string> command, IJournalKeys keys, LocalMachine machine)
{
    /// <summary>Knows of backup jobs, and of storage that this host serves.</summary>
    public IKnowsHostWork? Work { get; init; }

    /// <summary>Signs a request that was given at this member's socket.</summary>
    public UpdateRequest Sign(ClusterState s, UpdateRequest request)
    {
        if (s.Trust?.Key is not { } key)
            throw new BadCommandException("the hosts cannot prove to each other who asks: run actorha secrets rotate first (SECURITY.md)");
        if (!keys.CanSign(key)) throw new BadCommandException($"{self} does not have the hosts' key: run the command on a host");
        return request with { Signature = keys.Sign(key, Content(request)) };
    }

    /// <summary>Carries out a request for this host.</summary>
    public UpdateStateDto Answer(ClusterState s, UpdateRequest request)
    {
        if (WhyNot(s, request) is { } refusal) throw new BadCommandException(refusal);
        var unit = UnitState();
        var state = new UpdateStateDto(command, IsRunning: unit is null or "activating", HasSucceeded: unit == "active")
        {
            Backup = RunningBackup(s),
            StorageNeed = Work?.WhyStorageNeedsHost(),
        };
        switch (request.Action)
        {
            // Without a new run, an earlier one's success would count.
            case UpdateAction.Run when unit is null:
                throw new BadCommandException("systemd does not answer");
            case UpdateAction.Run when command.Count > 0 && !state.IsRunning:
                StartCommand();
                return state with { IsRunning = true, HasSucceeded = false };
            case UpdateAction.Reboot when command.Count > 0 && !state.HasSucceeded:
                throw new BadCommandException("its update command has not succeeded");
            case UpdateAction.Reboot when (state.Backup ?? state.StorageNeed) is { } work:
                throw new BadCommandException(work);
            case UpdateAction.Reboot:
                Run("systemctl", "reboot", "--no-block");
                return state;
            default:
                return state;
        }
    }

    private static byte[] Content(UpdateRequest request) =>
        Encoding.UTF8.GetBytes($"actorha update {request.Action} {request.Incarnation} {request.Host}");

    private string? WhyNot(ClusterState s, UpdateRequest request)
    {
        var isSigned = s.Trust?.Key is { } key && keys.Verifies(key, Content(request), request.Signature ?? "");
        if (!isSigned) return "the request was not signed by a host";
        if (request.Host != self.Value) return "the request is for another host";
        if (request.Incarnation != s.Host(self).Joined.Number) return "it has booted again meanwhile";
        if (request.Action == UpdateAction.Show) return null;
        if (s.Host(self).Standby is null) return "it is not in standby";
        var left = s.Config.Vms.Keys.Where(vm => s.Owns(self, vm) && !StandbyPlan.StaysAsConfigured(s, vm, self)).ToList();
        return left.Count > 0 ? $"it still has {string.Join(", ", left)}" : null;
    }

    /// <summary>
    /// A oneshot unit is "activating" while its command runs, and active after a success. Null = systemd does not say, as when an upgrade
    /// makes it execute itself again.
    /// </summary>
    private string? UnitState()
    {
        // Warnings come before the state.
        var state = machine.Run("systemctl", ["is-active", UpdateStateDto.Unit])?.Split('\n')[^1].Trim() ?? "active";
        return state is "active" or "activating" or "failed" or "inactive" ? state : null;
    }

    private string? RunningBackup(ClusterState s)
    {
        foreach (var vm in s.Config.Vms.Keys)
            if (s.OperationOf(vm) is { Task.Kind: OperationKind.Backup } backup && backup.Host == self) return $"{vm} is being backed up";
        try
        {
            return Work?.RunningBackup();
        }
        catch (IOException e)
        {
            return $"a backup may be running ({e.Message})";
        }
    }

    private void StartCommand()
    {
        // An earlier run in this boot has left its unit behind. Without one, both commands fail.
        machine.Run("systemctl", ["stop", UpdateStateDto.Unit]);
        machine.Run("systemctl", ["reset-failed", UpdateStateDto.Unit]);
        var unexpanded = command.Select(word => word.Replace("$", "$$", StringComparison.Ordinal));
        string[] options = ["--service-type=oneshot", "--remain-after-exit", "--no-block", "--setenv=DEBIAN_FRONTEND=noninteractive"];
        Run("systemd-run", [$"--unit={UpdateStateDto.Unit}", .. options, "--", .. unexpanded]);
    }

    private void Run(string program, params string[] arguments)
    {
        if (machine.Run(program, arguments) is { } why) throw new BadCommandException($"{program} has failed: {why}");
    }
}

using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Processes;

/// <summary>A VM process as the process table tells it.</summary>
/// <param name="QmpSocket">Its QMP socket; null for a process that is not ours: we do not speak on a stranger's line.</param>
/// <param name="Images">Files that its arguments name as images.</param>
internal sealed record VmProcess(VmName Vm, Epoch? Epoch, int Pid, string? QmpSocket, IReadOnlyList<string> Images)
{
    /// <summary>The driver whose hypervisor made it; null where none claims it.</summary>
    internal string? Driver { get; init; }

    /// <summary>What its hypervisor calls it, where that is not the VM's name; null where it is.</summary>
    internal string? Id { get; init; }

    /// <summary>Its hypervisor made it, and the cluster does not know it: it is no VM of ours, whatever it is called.</summary>
    internal bool IsNobodys { get; init; }

    /// <summary>It only waits for its child, which becomes the guest's process (<c>-daemonize</c>).</summary>
    internal bool IsLauncher { get; init; }

    /// <summary>Which guest it is, by its arguments; null where they do not say, or say that ActorHa has defined it.</summary>
    internal string? Identity { get; init; }

    /// <summary>It was created to receive a guest (<c>-incoming</c>), however long ago.</summary>
    internal bool CameByMigration { get; init; }

    /// <summary>The socket of its guest agent's channel, where its arguments name one.</summary>
    internal string? GuestAgentSocket { get; init; }

    /// <summary>Only the beginning of its name is known: it may be any VM that begins so.</summary>
    internal bool NameIsCut { get; init; }

    /// <summary>Whether it is that VM's, or may be.</summary>
    internal bool Is(VmName vm) => Vm == vm || (NameIsCut && vm.Value.StartsWith(Vm.Value, StringComparison.Ordinal));
}

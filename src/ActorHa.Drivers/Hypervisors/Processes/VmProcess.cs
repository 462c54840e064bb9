using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Processes;

/// <summary>A VM's process, as read from the process table.</summary>
/// <param name="QmpSocket">
/// The VM's QMP socket; null if ActorHa did not start it, because the socket then belongs to another program.
/// </param>
/// <param name="Images">Files that its arguments name as images.</param>
internal sealed record VmProcess(VmName Vm, Epoch? Epoch, int Pid, string? QmpSocket, IReadOnlyList<string> Images)
{
    /// <summary>The driver whose hypervisor made it; null where none claims it.</summary>
    internal string? Driver { get; init; }

    /// <summary>The hypervisor's name or ID for the guest; null if that is the VM's name.</summary>
    internal string? Id { get; init; }

    /// <summary>The process is an unmanaged guest of its hypervisor, even if it has a managed VM's name.</summary>
    internal bool IsUnmanaged { get; init; }

    /// <summary>The process only waits for its child, which runs the guest (<c>-daemonize</c>).</summary>
    internal bool IsLauncher { get; init; }

    /// <summary>Which guest it is, by its arguments; null where they do not say, or say that ActorHa has defined it.</summary>
    internal string? Identity { get; init; }

    /// <summary>The process was created to receive a migration (<c>-incoming</c>), however long ago.</summary>
    internal bool CameByMigration { get; init; }

    /// <summary>The socket of its guest agent's channel, where its arguments name one.</summary>
    internal string? GuestAgentSocket { get; init; }

    /// <summary>The kernel has truncated the name, so the process may belong to any VM whose name begins with it.</summary>
    internal bool IsNameTruncated { get; init; }

    /// <summary>Whether it is that VM's, or may be.</summary>
    internal bool Is(VmName vm) => Vm == vm || (IsNameTruncated && vm.Value.StartsWith(Vm.Value, StringComparison.Ordinal));
}

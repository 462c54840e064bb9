using System.Globalization;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Proxmox;

/// <summary>Proxmox's id of a task: <c>UPID:NODE:PID:PSTART:TIME:TYPE:VM:USER:</c>.</summary>
/// <param name="Text">The whole UPID.</param>
/// <param name="Type">The kind of task, such as <c>qmstart</c>.</param>
/// <param name="Vm">The VM's number; empty for a task that has none or several.</param>
/// <param name="User">The user or API token that began the task.</param>
internal sealed record ProxmoxTaskId(string Text, string Type, string Vm, string User)
{
    private const string TitlePrefix = "task ";

    /// <summary>Reads a process title; null if it is not a task's. Perl pads titles with blanks.</summary>
    internal static ProxmoxTaskId? OfTitle(string title) =>
        title.TrimEnd().Split(':') is ["task UPID", _, _, _, _, var type, var vm, var user, ..]
        ? new ProxmoxTaskId(title.TrimEnd()[TitlePrefix.Length..], type, vm, user)
        : null;

    /// <summary>The task's process. Children that it forks have the same title.</summary>
    internal int Pid =>
        int.TryParse(Text.Split(':')[2], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var pid) ? pid : 0;

    /// <summary>The task's kind of operation; null for a brief task that leaves the VM's process alone.</summary>
    internal OperationKind? Kind => Type switch
    {
        "qmstart" or "vzstart" => OperationKind.Start,
        "qmstop" or "qmshutdown" or "vzstop" or "vzshutdown" => OperationKind.Stop,
        "qmreboot" or "vzreboot" => OperationKind.Reboot,
        "vzdump" => OperationKind.Backup,
        "qmsnapshot" or "qmdelsnapshot" or "vzsnapshot" or "vzdelsnapshot" => OperationKind.Snapshot,
        "qmrollback" or "vzrollback" => OperationKind.Rollback,
        "qmsuspend" => OperationKind.Hibernate,
        "qmigrate" or "vzmigrate" => OperationKind.Migration,
        "qmpause" or "qmresume" or "qmreset" or "qmconfig" or "push_file" or "pull_file" => null,
        _ => OperationKind.Other,
    };

    /// <summary>Whether it ends a running guest. A container is migrated by a restart.</summary>
    internal bool StopsGuest => Kind is OperationKind.Stop or OperationKind.Reboot or OperationKind.Rollback || Type == "vzmigrate";

    /// <summary>The task's log, in the directory named by the last digit of its start time.</summary>
    internal string LogIn(string directory) => Path.Combine(directory, new string([.. Text.Split(':')[4].TakeLast(1)]), Text);

    /// <summary>Converts the task to the form that the journal records.</summary>
    internal HypervisorTask As(OperationKind kind) => new(kind, User, Text);
}

using ActorHa.Import;

namespace ActorHa.Cli;

/// <summary>The command's exit codes. They are also listed in --help and in docs/commands.md.</summary>
public static class ExitCodes
{
    /// <summary>Success, or healthy.</summary>
    public const int Ok = 0;

    /// <summary>The cluster refused, the drill failed, or a hook could not be set; the reason was printed.</summary>
    public const int Refused = 1;

    /// <summary>Bad usage, a bad file, or the operator did not say yes.</summary>
    public const int Bad = 2;

    /// <summary>The agent does not answer. A command may or may not have been taken.</summary>
    public const int NoAnswer = 3;

    /// <summary>Something needs attention; <see cref="Help"/> lists the causes.</summary>
    public const int NeedsAttention = 4;

    /// <summary>For --help, the man page and the reference of commands.</summary>
    public const string Help = """
        Exit codes:
          0  success, healthy, or nothing to do
          1  refused by the cluster; a drill, a self-test, an update or an awaited move failed; or a hook could not be installed
          2  bad usage, a bad file, or not confirmed by the operator
          3  no answer from the agent, or the output cannot be written; a command may still have been accepted
          4  needs attention:
             status: this member has no quorum, or no configuration is applied
             status: maintenance is on
             status: the cluster is in observe mode
             status: a host is not online, may not run VMs yet, or cannot be fenced
             status: a VM that should be running is down
             status: any member has an alarm, except one of these: failback, history-not-kept, job-failing, late-beats,
               long-operation, mailbox-full, many-entries, nobody-is-told, not-in-site, placement-rule, processor-short,
               redundancy-lost, slow-disk, start-order, state-not-kept
             forecast: a VM would stay down, or the cluster is in observe mode
             maintenance on: a host has not disarmed its watchdog
             cluster stop: a VM has not stopped, or its last replication has failed or not ended
             standby on --wait: a guest stays on the host
             protection: a host cannot be fenced
             hook status: a hypervisor's hook is not active
             protect: a host's hook has not become active
             fence probe: a plug is not ready
             cluster recover: a guest has not started
             unprotect: a guest or a template has not been given back
             watchdog: the change takes effect after a reboot
             doctor: there is a finding
        """;

    internal static int Of(ConfigChangeOutcome outcome) => outcome switch
    {
        ConfigChangeOutcome.Done => Ok,
        ConfigChangeOutcome.Refused => Refused,
        _ => Bad,
    };
}

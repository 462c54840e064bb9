using System.Globalization;

namespace ActorHa.ProxmoxStandIn.Machines;

/// <summary>Ends a VM. No way asks for quorum (qemu-server, <c>vm_stop</c>). The caller holds the VM's lock.</summary>
internal sealed class Stopping(StandInNode node, string id)
{
    private const int Terminate = 15, Kill = 9;
    private static readonly TimeSpan KillAfter = TimeSpan.FromSeconds(10);
    private readonly Machine _vm = new(node, id);

    /// <summary>Asked to quit, after the time-out to terminate, then killed. For one that does not run nothing is done.</summary>
    internal void Stop(Options options) => End(options, "quit", isForced: true);

    /// <summary>The power button; killed after the time-out only where that was asked for.</summary>
    internal void ShutDown(Options options) => End(options, "system_powerdown", options["--forceStop"] == "1");

    /// <summary><c>vm_reboot</c>: leaves a request for <c>qm cleanup</c>, which starts the VM again, and shuts the guest down.</summary>
    internal void Reboot(Options options)
    {
        if (_vm.Pid is null) return;
        File.WriteAllText(_vm.RebootRequest, "");
        try
        {
            ShutDown(options);
        }
        catch (PveException)
        {
            File.Delete(_vm.RebootRequest);
            throw;
        }
    }

    /// <summary><c>qm stop --migratedfrom</c>, after a failed migration: SIGTERM, without the lock or <c>pre-stop</c>.</summary>
    internal void StopIncoming(string from)
    {
        if (_vm.Pid is { } pid) _ = Tasks.Signal(pid, Terminate);
        CleanUp(Configuration.Read(node, id, from));
    }

    /// <summary><c>vm_stop_cleanup</c>: once for each process, whoever comes first.</summary>
    internal void CleanUp(Configuration configuration)
    {
        if (!File.Exists(_vm.PidFile)) return;
        _vm.CleanUp();
        HookScript.Call(node, configuration, id, "post-stop");
    }

    private void End(Options options, string command, bool isForced)
    {
        if (_vm.Pid is not { } pid) return;
        var configuration = Configuration.Read(node, id);
        if (options["--skiplock"] is null) configuration.MustBeUnlocked();
        HookScript.Call(node, configuration, id, "pre-stop");
        _vm.Ask(command);
        if (!_vm.HasEndedWithin(TimeSpan.FromSeconds(int.Parse(options["--timeout"] ?? "60", CultureInfo.InvariantCulture))))
        {
            if (!isForced) throw new PveException("VM quit/powerdown failed - got timeout");
            _ = Tasks.Signal(pid, Terminate);
            if (!_vm.HasEndedWithin(KillAfter)) _ = Tasks.Signal(pid, Kill);
        }
        CleanUp(configuration);
    }
}

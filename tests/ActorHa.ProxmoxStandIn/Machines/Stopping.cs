using System.Diagnostics;
using System.Globalization;

namespace ActorHa.ProxmoxStandIn.Machines;

/// <summary>Ends a VM. Neither way asks for quorum (qemu-server, vm_stop).</summary>
internal sealed class Stopping(StandInNode node, string id)
{
    private static readonly TimeSpan KillAfter = TimeSpan.FromSeconds(10);
    private readonly Machine _vm = new(node, id);

    /// <summary>
    /// Asked to quit, after the time-out to terminate, then killed. For one that does not run nothing is done.
    /// </summary>
    internal void Stop(Options options)
    {
        MustBeFree(options);
        if (_vm.Pid is not { } pid) return;
        _vm.Ask("quit");
        if (!_vm.HasEndedWithin(Patience(options)))
        {
            Signal("TERM", pid);
            if (!_vm.HasEndedWithin(KillAfter)) Signal("KILL", pid);
        }
        _vm.CleanUp();
    }

    /// <summary>The power button; killed after the time-out only where that was asked for.</summary>
    internal void ShutDown(Options options)
    {
        MustBeFree(options);
        if (_vm.Pid is null)
        {
            Console.WriteLine($"VM {id} not running");
            return;
        }
        if (_vm.State == "paused") throw new PveException("VM is paused - cannot shutdown");
        _vm.Ask("system_powerdown");
        if (!_vm.HasEndedWithin(Patience(options)))
        {
            if (options["--forceStop"] != "1") throw new PveException("VM quit/powerdown failed - got timeout");
            Stop(options);
        }
        _vm.CleanUp();
    }

    private void MustBeFree(Options options)
    {
        if (options["--skiplock"] is null && Configuration.Read(node, id)["lock"] is { } held)
            throw new PveException($"VM is locked ({held})");
    }

    private static TimeSpan Patience(Options options) =>
        TimeSpan.FromSeconds(int.Parse(options["--timeout"] ?? "60", CultureInfo.InvariantCulture));

    private static void Signal(string name, int pid) => Process.Start("kill", [$"-{name}", $"{pid}"]).WaitForExit();
}

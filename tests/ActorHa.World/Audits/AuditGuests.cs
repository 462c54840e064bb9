using ActorHa.Core;

namespace ActorHa.World;

/// <summary>
/// What is checked when a guest begins to run, whether it boots, is resumed after a migration, or comes from saved memory.
/// </summary>
public sealed partial class Audit
{
    private readonly Dictionary<VmName, long> _runs = [];

    /// <summary>A guest's memory is saved; returns its run. A guest that people have started belongs to the newest one.</summary>
    internal long Saved(SimProcess process)
    {
        var run = process.Guest.Run ?? _runs.GetValueOrDefault(process.Vm);
        _outdatedMemory.Remove((process.Vm, run));
        return run;
    }
    /// <summary>I1: it runs nowhere else. I8: its memory is not older than its disks.</summary>
    internal void Executes(SimMachine machine, SimProcess process)
    {
        Checks++;
        CheckDisks(machine, process);
        SimReplication.Of(world, process.Vm)?.Audit.Executes(world.Member(machine.Name), process);
        if (process.ByHand || IsDeclaredOver(machine)) return;
        CheckPresence(machine, process);
        if (Running(process.Vm, process) is { } other)
            Breach("I1", $"{process.Vm} runs on {machine.Name} ({process.Epoch}) and on {other.Name}");
        var newest = _runs.GetValueOrDefault(process.Vm);
        // A restore may have lost the migration that left this guest paused. It is then a person who resumes it.
        if (process.Guest.Run < newest && !process.Guest.IsOfLostEntries)
            Breach("I8", $"{process.Vm} continues on {machine.Name} from old memory, though it has written to its disks since");
        process.Guest.Run = _runs[process.Vm] = newest + 1;
    }

    /// <summary>The cluster answers for a process from now on.</summary>
    private void TookOver(MemberName host, VmName vm, int pid)
    {
        _toFind.RemoveAll(copy => copy.Vm == vm && copy.Pid == pid && copy.Host.Name == host);
        _copies.RemoveAll(copy => copy.Vm == vm && copy.Pid == pid && copy.Host == host);
        if (Running(vm, null, except: host) is { } other) Breach("I1", $"{host} adopts {vm} while it runs on {other.Name}");
        world.Member(host).Machine.Own(pid);
    }
}

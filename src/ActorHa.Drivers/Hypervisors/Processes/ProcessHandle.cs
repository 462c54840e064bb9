namespace ActorHa.Drivers.Hypervisors.Processes;

/// <summary>A guest that is one process.</summary>
/// <param name="fd">The process's pidfd.</param>
/// <param name="isChild">The agent has spawned it, and must reap it.</param>
internal sealed class ProcessHandle(PidFd fd, bool isChild) : IGuestHandle
{
    public bool HoldsImages => true;

    public bool Kill() => fd.Kill();

    public void Watch(ProcessExitMonitor monitor, Action<ProcessExitStatus?> ended) => monitor.Add(fd, isChild, ended);

    public void Dispose() => fd.Dispose();
}

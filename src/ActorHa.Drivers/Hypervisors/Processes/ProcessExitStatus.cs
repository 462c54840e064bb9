namespace ActorHa.Drivers.Hypervisors.Processes;

/// <summary>How a child process has ended.</summary>
/// <param name="WasSignalled">Whether a signal has ended the process.</param>
/// <param name="Number">The signal's number, or else the exit code.</param>
internal sealed record ProcessExitStatus(bool WasSignalled, int Number)
{
    internal bool IsSuccess => !WasSignalled && Number == 0;

    /// <inheritdoc/>
    public override string ToString() => WasSignalled ? $"signal {Number}" : $"exit code {Number}";
}

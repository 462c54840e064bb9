using System.Diagnostics.CodeAnalysis;

namespace ActorHa.Drivers.Hypervisors.Migration;

/// <summary>The state that the steps of one migration share on this host.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer; CloseTunnel ends the rest.")]
internal sealed class MigrationSession
{
    private readonly CancellationTokenSource _abort = new();
    private readonly Lock _gate = new();
    private bool _isClosed, _isAborted;

    internal MigrationTunnel? Tunnel { get; private set; }

    internal Task Sending { get; set; } = Task.CompletedTask;

    internal bool IsFinishing { get; set; }

    internal CancellationToken Aborted => _abort.Token;

    /// <summary>The source's connection for <see cref="DirectResumeProtocol"/>; null = none.</summary>
    internal Task<Stream>? Agent { get; set; }

    /// <summary>The source's process was ended, so that the target can resume the guest.</summary>
    internal bool HasLeft { get; private set; }

    internal void Abort()
    {
        lock (_gate) _isAborted = true;
        _abort.Cancel();
    }

    /// <summary>Ends the source's process, unless a cancellation has begun: that may have resumed the guest since the copy.</summary>
    internal bool GiveUp(Func<bool> kill)
    {
        lock (_gate) return HasLeft = !_isAborted && kill();
    }

    internal MigrationTunnel OpenTunnel()
    {
        lock (_gate) return _isClosed ? throw new IOException("the migration is over") : Tunnel ??= new MigrationTunnel();
    }

    internal void CloseTunnel()
    {
        lock (_gate)
        {
            if (!_isClosed) Tunnel?.Dispose();
            _isClosed = true;
        }
    }
}

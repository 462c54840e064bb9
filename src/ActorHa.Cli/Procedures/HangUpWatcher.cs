using System.Runtime.InteropServices;
using System.Text;
using ActorHa.Cli.Commands;

namespace ActorHa.Cli.Procedures;

/// <summary>Lets a command outlive its terminal, so that it can clean up. A closed terminal sends SIGHUP, and fails every write.</summary>
internal sealed class HangUpWatcher : IDisposable
{
    private readonly CancellationTokenSource _interruption;
    private readonly PosixSignalRegistration _signal;

    public HangUpWatcher(CommandContext call)
    {
        _interruption = CancellationTokenSource.CreateLinkedTokenSource(call.Cancel);
        _signal = PosixSignalRegistration.Create(PosixSignal.SIGHUP, signal =>
        {
            signal.Cancel = true;
            _ = _interruption.CancelAsync();
        });
        var terminal = call.Terminal with { Out = new TolerantWriter(call.Terminal.Out), Error = new TolerantWriter(call.Terminal.Error) };
        Call = call with { Terminal = terminal };
    }

    /// <summary>The command, whose output is dropped once nobody can read it.</summary>
    public CommandContext Call { get; }

    /// <summary>Is cancelled by Ctrl-C, and when the terminal closes.</summary>
    public CancellationToken Interrupted => _interruption.Token;

    public void Dispose()
    {
        _signal.Dispose();
        _interruption.Dispose();
    }

    private sealed class TolerantWriter(TextWriter inner) : TextWriter
    {
        public override Encoding Encoding => inner.Encoding;

        public override void Write(char value) => Write([value], 0, 1);

        public override void Write(char[] buffer, int index, int count)
        {
            try
            {
                inner.Write(buffer, index, count);
            }
            catch (IOException)
            {
                // The terminal is closed.
            }
        }
    }
}

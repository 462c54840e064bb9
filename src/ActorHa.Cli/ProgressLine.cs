using System.Text;

namespace ActorHa.Cli;

/// <summary>
/// Shows on a terminal that a silent command is still working. The line appears after some seconds without output, but never at a question,
/// and the next output replaces it.
/// </summary>
public sealed class ProgressLine : IDisposable
{
    private static readonly TimeSpan ShowAfter = TimeSpan.FromSeconds(3), Every = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly TextWriter _screen;
    private readonly TimeProvider _clock;
    private readonly ITimer _timer;
    private long _lastOutput;
    private int _shownLength;
    private bool _isHeld;

    /// <summary>Begins to count.</summary>
    public ProgressLine(TextWriter screen, TimeProvider clock)
    {
        (_screen, _clock, _lastOutput) = (screen, clock, clock.GetTimestamp());
        _timer = clock.CreateTimer(_ => Show(), null, Every, Every);
    }

    /// <summary>A writer whose output replaces the line.</summary>
    public TextWriter Watch(TextWriter writer) => new Writer(this, writer);

    /// <summary>A reader that hides the line while it waits for input.</summary>
    public TextReader Watch(TextReader reader) => new Reader(this, reader);

    /// <summary>Hides the line until the next whole line of output, as while an editor has the terminal.</summary>
    public void Hold() => Restart(isHeld: true);

    /// <summary>Removes the line for good.</summary>
    public void Dispose()
    {
        _timer.Dispose();
        Hold();
    }

    private void Restart(bool isHeld)
    {
        lock (_lock)
        {
            if (_shownLength > 0) Draw(new string(' ', _shownLength));
            (_shownLength, _isHeld, _lastOutput) = (0, isHeld, _clock.GetTimestamp());
        }
    }

    private void Show()
    {
        lock (_lock)
        {
            var silence = _clock.GetElapsedTime(_lastOutput);
            if (_isHeld || silence < ShowAfter) return;
            var text = $"  still working ({(int)silence.TotalSeconds} s)";
            Draw(text);
            _shownLength = text.Length;
        }
    }

    private void Draw(string text)
    {
        try
        {
            _screen.Write($"{text}\r");
        }
        catch (IOException)
        {
            // The terminal is closed.
        }
    }

    private sealed class Writer(ProgressLine line, TextWriter inner) : TextWriter
    {
        public override Encoding Encoding => inner.Encoding;

        public override void Write(char value) => Write([value], 0, 1);

        public override void Write(char[] buffer, int index, int count)
        {
            if (count == 0) return;
            line.Hold();
            inner.Write(buffer, index, count);
            line.Restart(isHeld: buffer[index + count - 1] != '\n');
        }
    }

    private sealed class Reader(ProgressLine line, TextReader inner) : TextReader
    {
        public override int Peek() => inner.Peek();

        public override int Read() => Held(inner.Read);

        public override string? ReadLine() => Held(inner.ReadLine);

        private T Held<T>(Func<T> read)
        {
            line.Hold();
            var input = read();
            line.Restart(isHeld: false);
            return input;
        }
    }
}

using System.Text;

namespace ActorHa.Drivers.Hypervisors.Qemu;

/// <summary>Reads lines of limited length from a stream, so that a peer cannot exhaust the agent's memory.</summary>
internal sealed class LineReader(Stream stream, int maxBytes) : IDisposable
{
    private readonly byte[] _read = new byte[4096];
    private int _at;
    private int _end;

    /// <summary>The next line without its end; null where the stream has ended.</summary>
    /// <exception cref="IOException">The stream broke off, or the line is longer than the bound.</exception>
    internal async ValueTask<string?> ReadLineAsync(CancellationToken cancel = default)
    {
        using var line = new MemoryStream();
        while (true)
        {
            if (_at == _end)
            {
                (_at, _end) = (0, await stream.ReadAsync(_read, cancel));
                if (_end == 0) return line.Length > 0 ? Text(line) : null;
            }
            var length = Array.IndexOf(_read, (byte)'\n', _at, _end - _at) is var found and >= 0 ? found - _at : _end - _at;
            line.Write(_read, _at, length);
            if (line.Length > maxBytes) throw new IOException($"a line of more than {maxBytes} bytes");
            _at += length;
            if (_at == _end) continue;
            _at++;
            return Text(line);
        }
    }

    public void Dispose() => stream.Dispose();

    private static string Text(MemoryStream line) => Encoding.UTF8.GetString(line.GetBuffer(), 0, (int)line.Length).TrimEnd('\r');
}

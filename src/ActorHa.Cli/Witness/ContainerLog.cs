using ActorHa.Core;
using ActorHa.Setup.Services;

namespace ActorHa.Cli.Witness;

/// <summary>Writes the lines of all processes to standard output, and keeps the last ones for the support bundle.</summary>
internal sealed class ContainerLog(TextWriter output)
{
    private const int MaxKeptLength = 1000;

    private readonly Lock _lock = new();
    private readonly Queue<string> _lines = [];

    public string Recent
    {
        get
        {
            lock (_lock) return string.Concat(_lines.Select(line => $"{line}\n"));
        }
    }

    public void Write(string source, string text)
    {
        var line = Terminal.Plain($"{source}: {text}");
        lock (_lock)
        {
            if (_lines.Count == MemberServices.LogLines) _lines.Dequeue();
            _lines.Enqueue(PlainText.Short(line, MaxKeptLength));
            output.WriteLine(line);
        }
    }
}

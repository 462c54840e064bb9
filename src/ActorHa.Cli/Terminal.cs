using System.Text;
using ActorHa.Core;
using ActorHa.Hooks;
using ActorHa.Ports.Api;
using Microsoft.Win32.SafeHandles;
using Spectre.Console;

namespace ActorHa.Cli;

/// <summary>A command's environment apart from the agent: streams, variables, clock and machine. Tests replace it.</summary>
public sealed record Terminal
{
    /// <summary>Standard output.</summary>
    public required TextWriter Out { get; init; }

    /// <summary>
    /// Standard output if it is a pipe, otherwise null. Unlike Console.Out, this writer throws when the reader has gone, which ends
    /// --follow and --watch.
    /// </summary>
    public TextWriter? Pipe { get; init; }

    /// <summary>Standard error.</summary>
    public required TextWriter Error { get; init; }

    /// <summary>Standard input.</summary>
    public required TextReader In { get; init; }

    /// <summary>Whether <see cref="In"/> is this process's console, from which keys can be read without an echo.</summary>
    public bool IsConsole { get; init; }

    /// <summary>Whether the operator can answer questions.</summary>
    public bool InputIsTerminal { get; init; }

    /// <summary>False if the output is a pipe or a file.</summary>
    public bool OutputIsTerminal { get; init; }

    /// <summary>Shows that a silent command is working; null if the output is not a terminal.</summary>
    public ProgressLine? Progress { get; init; }

    /// <summary>The width in columns; 80 if the output is redirected.</summary>
    public int Width { get; init; } = 80;

    /// <summary>Environment variables.</summary>
    public Func<string, string?> Variable { get; init; } = Environment.GetEnvironmentVariable;

    /// <summary>The clock for ages, polling and timeouts.</summary>
    public TimeProvider Clock { get; init; } = TimeProvider.System;

    /// <summary>Whether to use colours: only on a terminal, and not with NO_COLOR (no-color.org).</summary>
    public bool Colours =>
        OutputIsTerminal
        && string.IsNullOrEmpty(Variable("NO_COLOR"))
        && (OperatingSystem.IsWindows() || Variable("TERM") is not (null or "" or "dumb"));

    /// <summary>The user name that is recorded with commands. Under sudo it is the calling user, and not root.</summary>
    public string Operator => new[] { Variable("SUDO_USER"), Variable("USER"), Environment.UserName }.First(n => !string.IsNullOrEmpty(n))!;

    /// <summary>The agent's socket, unless <c>--socket</c> names another.</summary>
    public string DefaultSocket => Variable("ACTORHA_SOCKET") is { Length: > 0 } named ? named : ApiContract.DefaultSocket;

    /// <summary>The local machine's files and programs.</summary>
    public LocalMachine Host { get; init; } = LocalMachine.This;

    /// <summary>The command line that starts this program. For a portable build it begins with dotnet.</summary>
    public IReadOnlyList<string> Program { get; init; } = HookSettings.InstalledCommand();

    /// <summary>This process's own terminal.</summary>
    public static Terminal OfProcess() => new()
    {
        Out = Console.Out,
        Pipe = OpenPipe(),
        Error = Console.Error,
        In = Console.In,
        IsConsole = true,
        InputIsTerminal = !Console.IsInputRedirected,
        OutputIsTerminal = !Console.IsOutputRedirected,
        Width = Console.IsOutputRedirected ? 80 : WidthOf(Console.WindowWidth),
    };

    /// <summary>The same with a <see cref="Progress"/> line, if the output is a terminal.</summary>
    public Terminal WithProgress()
    {
        if (!OutputIsTerminal) return this;
        var line = new ProgressLine(Out, Clock);
        return this with { Progress = line, Out = line.Watch(Out), Error = line.Watch(Error), In = line.Watch(In) };
    }

    /// <summary>The width to use for a reported terminal width. A serial console reports 0.</summary>
    public static int WidthOf(int columns) => columns <= 0 ? 80 : Math.Clamp(columns, 40, 200);

    /// <summary>The terminal for a command that prints until it is interrupted; see <see cref="Pipe"/>.</summary>
    public Terminal Following() => Pipe is { } pipe ? this with { Out = pipe } : this;

    private static StreamWriter? OpenPipe()
    {
        if (OperatingSystem.IsWindows() || !Console.IsOutputRedirected) return null;
        try
        {
            var stream = new FileStream(new SafeFileHandle(1, ownsHandle: false), FileAccess.Write, bufferSize: 0);
            return stream.CanSeek ? null : new StreamWriter(stream, new UTF8Encoding(false)) { AutoFlush = true };
        }
        catch (Exception e) when (e is IOException or ArgumentException or UnauthorizedAccessException)
        {
            return null; // closed
        }
    }

    /// <summary>Tables and colours on <see cref="Out"/>.</summary>
    public IAnsiConsole Canvas()
    {
        var canvas = AnsiConsole.Create(new AnsiConsoleSettings
        {
            Out = new AnsiConsoleOutput(Out),
            // The library would otherwise override these settings when it finds the variables of a CI service.
            Enrichment = new() { UseDefaultEnrichers = false },
            Ansi = Colours ? AnsiSupport.Yes : AnsiSupport.No,
            ColorSystem = Colours ? ColorSystemSupport.Standard : ColorSystemSupport.NoColors,
            Interactive = InteractionSupport.No,
        });
        canvas.Profile.Width = Width;
        return canvas;
    }

    /// <summary>Asks for yes. Where nobody can answer, the answer is no and the reason is printed.</summary>
    public bool Confirm(string question)
    {
        if (!InputIsTerminal)
        {
            Error.WriteLine("actorha: there is no terminal to ask for confirmation; use --yes");
            return false;
        }
        if (Agrees(question)) return true;
        Error.WriteLine("actorha: not confirmed, nothing was done");
        return false;
    }

    /// <summary>Whether a person reads the output and can answer.</summary>
    public bool IsInteractive => InputIsTerminal && OutputIsTerminal;

    /// <summary>Asks the person at the terminal. Anything but yes is no.</summary>
    public bool Agrees(string question)
    {
        Out.Write($"{question} [y/N] ");
        Out.Flush();
        return In.ReadLine()?.Trim().ToLowerInvariant() is "y" or "yes";
    }

    /// <summary>Replaces control characters and direction overrides in a line of untrusted text.</summary>
    public static string Plain(string? text) => PlainText.Of(text);

    /// <summary>Sanitises each line of untrusted text for a terminal. Redirected output stays unchanged.</summary>
    public string Page(string text) => OutputIsTerminal
        ? string.Join('\n', text.Split('\n').Select(line => string.Join('\t', line.TrimEnd('\r').Split('\t').Select(PlainText.Of))))
        : text;
}

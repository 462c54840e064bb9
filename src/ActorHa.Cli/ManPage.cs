using System.CommandLine;
using System.CommandLine.Help;

namespace ActorHa.Cli;

/// <summary>Writes the man page actorha(8) from the command tree, for <c>ops/package</c>.</summary>
internal static class ManPage
{
    /// <summary>The argument that prints the man page when it is given alone.</summary>
    public const string Directive = "[man]";

    /// <summary>Writes it in the format of man(7), and returns the exit code.</summary>
    public static int Write(RootCommand root, TextWriter page)
    {
        page.WriteLine($".TH ACTORHA 8 \"\" \"ActorHa {Core.Readers.Today}\" \"System Administration\"");
        page.WriteLine(".SH NAME\nactorha \\- operate a high-availability cluster of virtual machines");
        page.WriteLine(".SH SYNOPSIS\n.B actorha\n.I COMMAND\n.RI [ OPTIONS ]");
        page.WriteLine($".SH DESCRIPTION\n{Escape(root.Description!.Split('\n')[0])}");
        page.WriteLine(".SH OPTIONS");
        WriteParameters(root, page);
        page.WriteLine(".SH COMMANDS");
        foreach (var (name, command) in Commands(root)) WriteCommand(name, command, page);
        page.WriteLine($".SH EXIT STATUS\n.nf\n{string.Join('\n', ExitCodes.Help.Split('\n').Skip(1).Select(Escape))}\n.fi");
        page.WriteLine(".SH FILES\n.TP\n.I /etc/actorha/actorha.conf\nThis member's configuration.");
        page.WriteLine(".TP\n.I /usr/share/doc/actorha\nThe manual and examples; begin with README.md.");
        return ExitCodes.Ok;
    }

    /// <summary>The commands that people can run, each with its whole name.</summary>
    public static IEnumerable<(string Name, Command Command)> Commands(Command parent, string parentName = "actorha")
    {
        foreach (var command in parent.Subcommands.Where(command => !command.Hidden))
        {
            var name = $"{parentName} {command.Name}";
            if (command.Action is not null) yield return (name, command);
            foreach (var child in Commands(command, name)) yield return child;
        }
    }

    private static void WriteCommand(string name, Command command, TextWriter page)
    {
        page.WriteLine($".SS {Escape(string.Join(' ', command.Arguments.Select(Usage).Prepend(name)))}");
        page.WriteLine(Escape(command.Description));
        WriteParameters(command, page);
    }

    private static void WriteParameters(Command command, TextWriter page)
    {
        foreach (var argument in command.Arguments.Where(a => !a.Hidden))
            page.WriteLine($".TP\n.I {Escape(argument.Name)}\n{Escape(argument.Description)}");
        foreach (var option in command.Options.Where(o => !o.Hidden && o is not HelpOption))
        {
            var value = option.HelpName is { } name ? $" \\fI{Escape(name)}\\fR" : "";
            page.WriteLine($".TP\n\\fB{Escape(option.Name)}\\fR{value}\n{Escape(option.Description)}");
        }
    }

    /// <summary>An argument as a synopsis shows it.</summary>
    public static string Usage(Argument argument)
    {
        var name = argument.Arity.MaximumNumberOfValues > 1 ? $"{argument.Name}..." : argument.Name;
        return argument.Arity.MinimumNumberOfValues == 0 ? $"[{name}]" : name;
    }

    /// <summary>The leading <c>\&amp;</c> keeps a text that begins with a dot from being read as a request.</summary>
    private static string Escape(string? text) =>
        "\\&" + (text ?? "").ReplaceLineEndings(" ").Replace("\\", "\\e").Replace("-", "\\-").Replace("\"", "\\(dq");
}

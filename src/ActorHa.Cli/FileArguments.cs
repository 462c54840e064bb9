using System.CommandLine;

namespace ActorHa.Cli;

/// <summary>Command-line arguments that name files. An empty one is refused, because it is usually an unset variable.</summary>
internal static class FileArguments
{
    private const string Form = "FILE";

    /// <summary>One file.</summary>
    public static Argument<string> One(string description) => Filled(new Argument<string>(Form) { Description = description });

    /// <summary>One file or more.</summary>
    public static Argument<string[]> Several(string description) =>
        Filled(new Argument<string[]>(Form) { Description = description, Arity = ArgumentArity.OneOrMore });

    /// <summary>An option with a path.</summary>
    public static Option<string?> Option(string name, string form, string description)
    {
        var option = new Option<string?>(name) { Description = description, HelpName = form };
        option.Validators.Add(result =>
        {
            if (result.Tokens is [{ Value.Length: 0 }]) result.AddError($"{name}: found an empty text, expected {form}");
        });
        return option;
    }

    /// <summary>The path for an argument. A dash means standard input.</summary>
    public static string PathOf(string word) => word == "-" && !OperatingSystem.IsWindows() ? "/dev/stdin" : word;

    private static T Filled<T>(T argument) where T : Argument
    {
        argument.Validators.Add(result =>
        {
            if (result.Tokens.Any(t => t.Value.Length == 0)) result.AddError($"found an empty text, expected {Form}");
        });
        return argument;
    }
}

using System.Text;
using ActorHa.Configuration;

namespace ActorHa.Cli.Setup;

/// <summary>The options of <c>actorha init</c>. On a terminal, what is missing is asked.</summary>
internal sealed record InitOptions
{
    public string? Name { get; init; }

    /// <summary>As <c>NAME=ADDRESS</c>.</summary>
    public IReadOnlyList<string> Hosts { get; init; } = [];

    /// <summary>As <c>NAME=ADDRESS</c>.</summary>
    public string? Witness { get; init; }

    public string? Memory { get; init; }

    /// <summary>One of <see cref="InitFenceQuestions.Kinds"/>.</summary>
    public string? Fence { get; init; }

    /// <summary>Whether the hosts use their watchdogs: yes or no.</summary>
    public string? Watchdog { get; init; }

    public string? FenceAddress { get; init; }

    public string? FenceUser { get; init; }

    public string? PasswordFile { get; init; }

    /// <summary>As <c>HOST=PLUG</c>.</summary>
    public IReadOnlyList<string> Plugs { get; init; } = [];

    /// <summary>A file with the cluster section, in place of a generated one.</summary>
    public string? Config { get; init; }

    public bool NoVms { get; init; }

    /// <summary>Whether the agents install Proxmox VE's hook: yes or no.</summary>
    public string? Hook { get; init; }

    /// <summary>Whether the witness gets the fence passwords: yes or no.</summary>
    public string? WitnessFences { get; init; }

    /// <summary>Whether the members serve the dashboard: yes or no.</summary>
    public string? Dashboard { get; init; }

    /// <summary>Where notifications go: see <see cref="InitNotifyQuestion"/>.</summary>
    public string? Notify { get; init; }

    /// <summary>As <c>HOST:PORT</c>.</summary>
    public string? MailServer { get; init; }

    /// <summary>Whether the hosts mask systemd's sleep targets: yes or no.</summary>
    public string? DisableSleep { get; init; }

    /// <summary>Whether containers fail over without ext4's wait: yes or no.</summary>
    public string? ClearMmp { get; init; }

    /// <summary>As <c>NAME=FILE</c>, for a device whose password differs from the others'.</summary>
    public IReadOnlyList<string> SecretFiles { get; init; } = [];

    /// <summary>The tokens and the dashboard's password are only in the result, and not in the messages.</summary>
    public bool Json { get; init; }

    public bool Yes { get; init; }
}

/// <summary>Gets a value from an option, from the person at the terminal, or from its default, in that order.</summary>
internal sealed class InitAnswers(Terminal terminal, bool asks)
{
    /// <summary>The defaults when the questions are asked a second time.</summary>
    private readonly Dictionary<(string Option, string Question), string> _earlier = [];

    /// <summary>Whether a person is asked.</summary>
    public bool Asks => asks;

    /// <summary>Whether that person is also asked for what has a good default.</summary>
    public bool AsksAll { get; set; }

    /// <summary>Where host names and this machine's addresses come from.</summary>
    public LocalNetwork Network { get => field ??= LocalNetwork.OfThisMachine(); init; }

    /// <summary>Gets a value that is asked only with <see cref="AsksAll"/>, or if its default does not fit.</summary>
    /// <exception cref="BadRequestException">The value is missing or wrong.</exception>
    public string Assume(string? given, string option, string question, string? usual, Func<string, string?> whyNot)
    {
        var isAssumed = given is null && !AsksAll && usual is not null && whyNot(usual) is null;
        return isAssumed ? usual! : Get(given, option, question, usual, whyNot);
    }

    /// <summary>The same for yes or no.</summary>
    public bool AssumeYesOrNo(string? given, string option, string question, bool usual) =>
        given is null && !AsksAll ? usual : YesOrNo(given, option, question, usual);

    /// <summary>Gets a value. A wrong answer is asked again; a wrong option is refused.</summary>
    /// <exception cref="BadRequestException">The value is missing or wrong.</exception>
    public string Get(string? given, string option, string question, string? usual, Func<string, string?> whyNot)
    {
        if (given is not null || !asks)
        {
            var value = given ?? usual ?? throw new BadRequestException($"{option} is missing ({question}): give it, or use a terminal");
            return whyNot(value) is { } why
                ? throw new BadRequestException(Terminal.Plain($"{option}: found {value}, expected {why}"))
                : value;
        }

        usual = _earlier.GetValueOrDefault((option, question)) ?? usual;
        while (true)
        {
            terminal.Out.Write(Terminal.Plain(usual is { Length: > 0 } ? $"{question} [{usual}]: " : $"{question}: "));
            terminal.Out.Flush();
            var answer = ReadLine().Trim() is { Length: > 0 } typed ? typed : usual ?? "";
            if (whyNot(answer) is not { } why) return _earlier[(option, question)] = answer;
            terminal.Out.WriteLine($"Expected {why}.");
        }
    }

    /// <summary>Says what a person needs to know for the next question.</summary>
    public void Explain(string line)
    {
        if (asks) terminal.Out.WriteLine(line);
    }

    /// <summary>Yes or no.</summary>
    public bool YesOrNo(string? given, string option, string question, bool usual)
    {
        var answer = Get(given, option, question, usual ? "yes" : "no", text => IsYes(text) is null ? "yes or no" : null);
        return IsYes(answer) == true;

        static bool? IsYes(string text) => text.ToLowerInvariant() switch { "y" or "yes" => true, "n" or "no" => false, _ => null };
    }

    /// <summary>A password, which is not shown while it is typed.</summary>
    /// <exception cref="BadRequestException">Nobody can be asked.</exception>
    public string Password(string question, string file)
    {
        if (!asks) throw new BadRequestException($"a password is missing ({question}): give --fence-password-file, or put it into {file}");
        terminal.Out.Write($"{question}: ");
        terminal.Out.Flush();
        if (!terminal.IsConsole) return ReadLine();
        var typed = new StringBuilder();
        for (ConsoleKeyInfo key; (key = Console.ReadKey(intercept: true)).Key != ConsoleKey.Enter;)
        {
            if (key.Key == ConsoleKey.Backspace) typed.Length = Math.Max(0, typed.Length - 1);
            else if (!char.IsControl(key.KeyChar)) typed.Append(key.KeyChar);
        }

        terminal.Out.WriteLine();
        return typed.ToString();
    }

    /// <summary>Any letter case is accepted: the caller makes it lowercase.</summary>
    public static string? WhyNoName(string text) => ConfigNames.IsName(text.ToLowerInvariant()) ? null : ConfigNames.Form;

    public static string? WhyEmpty(string text) => text.Length == 0 ? "some text" : null;

    private string ReadLine() => terminal.In.ReadLine() ?? throw new BadRequestException("the input has ended: nothing was changed");
}

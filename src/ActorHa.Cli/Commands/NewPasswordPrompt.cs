using ActorHa.Cli.Setup;

namespace ActorHa.Cli.Commands;

/// <summary>Asks for a password twice, or reads it from standard input.</summary>
internal static class NewPasswordPrompt
{
    /// <exception cref="BadRequestException">The password is not valid, or the two entries differ.</exception>
    public static string Ask(Terminal terminal, int shortest, int longest)
    {
        var password = Read(terminal, "New password");
        if (password.Length < shortest || password.Length > longest || password.Any(char.IsControl))
            throw new BadRequestException($"a password is one line of {shortest} to {longest} characters");
        if (terminal.InputIsTerminal && Read(terminal, "The same again") != password)
            throw new BadRequestException("the two passwords differ: nothing was changed");
        return password;
    }

    private static string Read(Terminal terminal, string question) => terminal.InputIsTerminal
        ? new InitAnswers(terminal, asks: true).Password(question, "")
        : (terminal.In.ReadLine() ?? "").TrimStart('\uFEFF');
}

namespace ActorHa.Agent.Notifications.Formats;

/// <summary>Keeps text literal in chats that always render Markdown.</summary>
internal static class Markdown
{
    /// <summary>A line as a code span, in which markup, links and mentions have no effect. Only a backtick could end it.</summary>
    public static string Literal(string line) => line.Length == 0 ? "" : $"`{line.Replace('`', '\'')}`";

    /// <summary>The whole message in at most so many characters, with its title in bold.</summary>
    public static string Message(Notice notice, int limit)
    {
        var lines = NotificationText.Fit(NotificationText.Message(notice), limit - "****".Length, line => Literal(line).Length);
        return string.Join('\n', lines.Select((line, i) => i == 0 ? $"**{Literal(line)}**" : Literal(line)));
    }
}

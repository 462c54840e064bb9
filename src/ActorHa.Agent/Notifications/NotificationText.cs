using ActorHa.Core;

namespace ActorHa.Agent.Notifications;

/// <summary>The title and body of a notification, for every channel. Neither has control characters.</summary>
public static class NotificationText
{
    private const int MaxTitle = 150;
    private const int MaxLine = 4000;

    /// <summary>The lines at the end of a body, which are kept when it is shortened: an empty one, the origin, and the command.</summary>
    private const int FooterLines = 3;

    /// <summary>The notification's title in one line, such as the subject of a mail.</summary>
    public static string Title(Notice notice) =>
        PlainText.Short($"[{notice.Cluster}] {Label(notice.Kind)}: {notice.Headline ?? notice.Text}", MaxTitle - 1);

    /// <summary>The sentence alone.</summary>
    public static string Text(Notice notice) => PlainText.Short(notice.Text, MaxLine);

    /// <summary>The body. It begins with the result and ends with the command to type.</summary>
    public static IReadOnlyList<string> Body(Notice notice)
    {
        List<string> lines = notice.Situation is { } situation ? [situation, ""] : [];
        // The text of an end begins with its headline.
        var isPlainEnd = notice is { Kind: NotificationKind.End, Items.Count: 0, Lines: null };
        var hasHeadline = notice.Headline is not null && !isPlainEnd;
        if (hasHeadline && notice.Situation is null) lines.AddRange([notice.Headline!, ""]);
        if (notice.Items.Count == 0) lines.AddRange(notice.Lines ?? [notice.Text]);
        lines.AddRange(notice.Items.Select(item => $"{item.At.UtcDateTime:HH:mm:ss} {Label(item.Kind)}: {item.Headline ?? item.Text}"));
        lines.Add("");
        lines.Add($"Reported by {notice.Member} of the cluster {notice.Cluster} at {notice.At.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC.");
        lines.Add(NextStep(notice));
        return [.. lines.Select(line => PlainText.Short(line, MaxLine))];
    }

    /// <summary>The title and the body as one message, for a chat that has no field for a title.</summary>
    public static IReadOnlyList<string> Message(Notice notice)
    {
        var (title, body) = (Title(notice), Body(notice));
        var isRepeated = title.EndsWith(body[0], StringComparison.Ordinal);
        return [title, .. body.Skip(isRepeated ? 2 : 0)];
    }

    /// <summary>Shortens a body or message before its footer until it fits a channel's limit.</summary>
    /// <param name="lines">From <see cref="Body"/> or <see cref="Message"/>.</param>
    /// <param name="limit">The channel's limit.</param>
    /// <param name="sizeOf">The size that a line counts towards the limit once it is escaped, without its line break.</param>
    public static IReadOnlyList<string> Fit(IReadOnlyList<string> lines, int limit, Func<string, int> sizeOf)
    {
        if (lines.Sum(line => sizeOf(line) + 1) <= limit) return lines;
        var footer = lines.TakeLast(FooterLines).ToList();
        var room = limit - footer.Sum(line => sizeOf(line) + 1) - (sizeOf("…") + 1);
        var kept = new List<string>();
        foreach (var line in lines.SkipLast(FooterLines))
        {
            var length = line.Length;
            while (length > 0 && sizeOf(PlainText.Short(line, length)) >= room) length = length * 9 / 10;
            if (length < line.Length || room < sizeOf(line) + 1)
                return [.. kept, length > 0 ? PlainText.Short(line, length) : "…", .. footer];
            kept.Add(line);
            room -= sizeOf(line) + 1;
        }
        return [.. kept, .. footer];
    }

    private static string Label(NotificationKind kind) => kind switch
    {
        NotificationKind.Alarm => "ALARM",
        NotificationKind.Repeat => "still ALARM",
        NotificationKind.End => "resolved",
        NotificationKind.Recovery => "recovered",
        NotificationKind.Info => "info",
        _ => "test",
    };

    private static string NextStep(Notice notice) => notice switch
    {
        { Name: NotificationNames.Recovery } => "For the details, run: actorha history --evidence",
        { Name: NotificationNames.VmDown } or { Name: NotificationNames.Procedure, Kind: NotificationKind.Alarm } =>
            "To see why, run: actorha status",
        { Name: not NotificationNames.Summary, Kind: NotificationKind.Alarm or NotificationKind.Repeat } =>
            $"To see what to do, run: actorha alarm {notice.Name}",
        _ => "To check the cluster, run: actorha status",
    };
}

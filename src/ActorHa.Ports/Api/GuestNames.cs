namespace ActorHa.Ports.Api;

/// <summary>Names guests in a headline or a mail's subject, which must fit a phone's first screen.</summary>
public static class GuestNames
{
    private const int MaxLength = 50;

    /// <summary>As many of the names as fit, at least one, and how many more there are.</summary>
    public static string Short(IReadOnlyList<string> names)
    {
        var length = 0;
        var named = names.TakeWhile((name, index) => (length += name.Length + 2) <= MaxLength || index == 0).ToList();
        return string.Join(", ", named) + (named.Count < names.Count ? $" and {names.Count - named.Count} more" : "");
    }

    /// <summary>As in "mail is down" or "mail, lists are down".</summary>
    public static string With(IReadOnlyList<string> names, string one, string several) =>
        $"{Short(names)} {(names.Count == 1 ? one : several)}";
}

using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Import;

/// <summary>Finds the guests that the arguments of a command name.</summary>
internal static class GuestLookup
{
    /// <summary>
    /// The guests that these names, IDs or keys mean. Where an argument matches several, those that the command is for come first.
    /// </summary>
    /// <exception cref="InvalidChangeException">An argument matches no guest, or several.</exception>
    public static List<ListedGuestDto> Named(IReadOnlyList<ListedGuestDto> guests, IEnumerable<string> words, bool managed)
    {
        var byWord = ByWord(guests);
        return [.. words.Select(word => One(word, [.. byWord[word].Distinct()])).Distinct()];

        ListedGuestDto One(string word, List<ListedGuestDto> fitting)
        {
            if (fitting.Exists(guest => guest.Managed == managed)) fitting.RemoveAll(guest => guest.Managed != managed);
            if (fitting.Exists(guest => guest.Name == word)) fitting.RemoveAll(guest => guest.Alias == word);
            return fitting is [var one] ? one : throw new InvalidChangeException(PlainText.Of(fitting.Count == 0
                ? $"there is no guest {word}: see actorha vm list (a new guest appears there within 10 s)"
                : $"{word} names several guests: use one of {string.Join(", ", fitting.Select(guest => guest.Key))}"));
        }
    }

    /// <summary>The words that match no guest.</summary>
    public static List<string> Unknown(IReadOnlyList<ListedGuestDto> guests, IEnumerable<string> words)
    {
        var byWord = ByWord(guests);
        return [.. words.Where(word => !byWord.Contains(word))];
    }

    private static ILookup<string, ListedGuestDto> ByWord(IReadOnlyList<ListedGuestDto> guests) => guests
        .SelectMany(guest => new[] { guest.Name, guest.Alias ?? guest.Name, guest.Id, guest.Key }.Select(word => (word, guest)))
        .ToLookup(each => each.word, each => each.guest, StringComparer.OrdinalIgnoreCase);
}

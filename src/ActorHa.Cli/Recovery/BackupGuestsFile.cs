using ActorHa.Ports.Api;

namespace ActorHa.Cli.Recovery;

/// <summary>The file in a backup that says which guests ran. A backup of 0.4.0 has none.</summary>
internal static class BackupGuestsFile
{
    public const string Name = "guests.json";

    /// <summary>The guests in the file beside a cluster's configuration; null if there is no such file.</summary>
    /// <exception cref="BadRequestException">The file is damaged.</exception>
    public static List<SavedGuestDto>? Beside(string configuration) => BackupFile.Read<SavedGuestDto>(configuration, Name);

    /// <summary>Describes what will become of the guests that ran.</summary>
    public static IEnumerable<string> Describe(IReadOnlyList<SavedGuestDto> guests)
    {
        var ran = guests.Where(guest => guest.Running).ToLookup(guest => guest.SharedDisks);
        if (ran[true].Any())
            yield return "actorha protect will start the guests that ran at the time of the backup: "
                + $"{string.Join(", ", ran[true].Select(guest => guest.Name))}.";
        foreach (var guest in ran[false])
            yield return $"{guest.Name} ran on {guest.Host}, on disks that are not shared. "
                + "Start it yourself, on the host that has its newest data.";
    }
}

using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>What a file itself sets below <c>cluster</c>, as opposed to the defaults.</summary>
public sealed class WrittenKeys(HoconDocument document)
{
    /// <summary>Whether it gives a value to a key such as <c>timers.challenge</c>.</summary>
    public bool Has(string key) => Find(key) is { Value: not HoconScalar { Text: Section.None, Quoted: false } };

    /// <summary>A key with its value; null if the file does not name it.</summary>
    internal HoconField? Find(string key)
    {
        var field = document.Root.Fields.GetValueOrDefault("cluster");
        foreach (var name in key.Split('.')) field = (field?.Value as HoconObject)?.Fields.GetValueOrDefault(name);
        return field;
    }
}

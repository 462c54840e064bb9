namespace ActorHa.Configuration.Proxmox;

/// <summary>A value with options, as Proxmox VE writes it: <c>nas:101/vm-101-disk-0.qcow2,size=32G</c>.</summary>
public sealed class ProxmoxValue
{
    private readonly Dictionary<string, string> _options = new(StringComparer.Ordinal);
    private readonly string? _unnamed;

    /// <summary>Parses any text.</summary>
    public ProxmoxValue(string text)
    {
        foreach (var part in text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            if (part.Split('=', 2, StringSplitOptions.TrimEntries) is [var key, var value]) _options[key] = value;
            else _unnamed ??= part;
        }
    }

    /// <summary>An option; null where it is not given.</summary>
    public string? this[string key] => _options.GetValueOrDefault(key);

    /// <summary>The main part, which may be written without its key; empty where there is none.</summary>
    /// <param name="keys">The keys that it may have.</param>
    public string Main(params string[] keys) => _unnamed ?? keys.Select(k => this[k]).FirstOrDefault(v => v is not null) ?? "";

    /// <summary>Whether an option is given and true.</summary>
    public bool Is(string key) => IsTrue(this[key]);

    /// <summary>Proxmox VE's spellings of true.</summary>
    public static bool IsTrue(string? text) => text?.ToLowerInvariant() is "1" or "on" or "yes" or "true";

    /// <summary>The items of a list.</summary>
    public static string[] List(string text) =>
        text.Split([',', ' ', ';'], StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
}

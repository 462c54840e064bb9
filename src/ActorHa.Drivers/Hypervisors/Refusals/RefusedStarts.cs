using System.Security.Cryptography;
using System.Text;
using ActorHa.Ports;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>
/// Remembers the starts that this host has refused for its own hardware or version. A note lies in the runtime directory, so it outlasts
/// an agent and ends with the boot. It also ends when the start's conditions change, or a start succeeds.
/// </summary>
/// <param name="runtimeDirectory">Where this host's VMs have their folders.</param>
internal sealed class RefusedStarts(string runtimeDirectory)
{
    private readonly string _folder = Path.Combine(runtimeDirectory, ".refused");

    /// <summary>Notes a failed start, if its output has a <see cref="HostRefusal"/>.</summary>
    /// <param name="guest">The guest.</param>
    /// <param name="output">Why the start has failed.</param>
    /// <param name="conditions">See <see cref="IGuestDefinitions.StartConditions"/>.</param>
    internal void Note(VmDefinition guest, string output, Func<string> conditions)
    {
        if (HostRefusal.In(output) is not { } refusal) return;
        Try(() =>
        {
            Directory.CreateDirectory(_folder);
            File.WriteAllLines(NoteOf(guest), [Digest(conditions()), $"{refusal.Noun} (a start there has failed: {refusal.Words})"]);
        });
    }

    /// <summary>Removes the note after a start has succeeded.</summary>
    internal void Forget(VmDefinition guest)
    {
        if (Directory.Exists(_folder)) Try(() => File.Delete(NoteOf(guest)));
    }

    /// <summary>Names what this host lacked at the guest's last start; null if nothing, or if the conditions have changed since.</summary>
    internal string? Lack(VmDefinition guest, Func<string> conditions)
    {
        string? lack = null;
        if (!File.Exists(NoteOf(guest))) return null;
        Try(() =>
        {
            if (File.ReadAllLines(NoteOf(guest)) is [var noted, var what] && noted == Digest(conditions())) lack = what;
        });
        return lack;
    }

    private static void Try(Action step)
    {
        try
        {
            step();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException)
        {
            // A note only improves the forecast, so a fault here must not change the result of a start.
        }
    }

    private static string Digest(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    private string NoteOf(VmDefinition guest) => Path.Combine(_folder, Digest($"{guest.Driver}\n{guest.Text}"));
}

using System.Security.Cryptography;
using System.Text;

namespace ActorHa.Drivers.Hypervisors.Migration;

/// <summary>This host's processor. QEMU does not compare processors: a guest that loses an instruction crashes some time later.</summary>
internal static class HostProcessor
{
    /// <summary>
    /// The processor's model, and a digest of its features. The clock rate in the model's name does not matter, so the name is left out.
    /// </summary>
    internal static string Read()
    {
        var first = File.ReadLines("/proc/cpuinfo").TakeWhile(line => line.Length > 0)
            .Select(line => line.Split(':', 2, StringSplitOptions.TrimEntries))
            .Where(pair => pair.Length == 2)
            .ToLookup(pair => pair[0], pair => pair[1]);
        string Of(params string[] keys) => string.Join(' ', keys.SelectMany(key => first[key]));
        var features = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Of("flags", "Features"))))[..8];
        return $"{Of("vendor_id", "CPU implementer")} model {Of("cpu family", "model", "CPU part")}, features {features}";
    }
}

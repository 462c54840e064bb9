using ActorHa.Configuration;
using ActorHa.Core;

namespace ActorHa.Setup.Secrets;

/// <summary>Takes the fence passwords from a witness that does not fence. On most BMCs they give root on the hosts.</summary>
public static class WitnessPasswords
{
    /// <summary>Deletes those files that <c>init</c> or <c>join</c> has written, and returns their paths.</summary>
    public static IReadOnlyList<string> DeleteUnused(SetupFiles files, ClusterConfig config, MemberName self)
    {
        if (config.MayFence(self)) return [];
        var names = config.Devices.SelectMany(device => DeviceSecrets.Of(device.Key, device.Value));
        var present = names.Where(name => File.Exists(files.PasswordFile(name))).ToList();
        // An agent does not start while its settings name a missing file, so the keys go first.
        if (present.Count == 0 || MemberSettingsReader.Load(files.Member).Settings is null) return [];
        var text = File.ReadAllText(files.Member);
        var keys = present.Select(name => $"secrets.{name}-file").ToList();
        var rest = string.Join('\n', text.Split('\n').Where(line => !keys.Exists(key => IsLineOf(line, key))));
        if (rest != text) SetupFiles.WritePublic(files.Member, rest);

        // A file that a person has named in another way stays.
        if (MemberSettingsReader.Load(files.Member).Settings is not { } settings) return [];
        var unused = present.Select(files.PasswordFile).Where(path => !settings.SecretFiles.ContainsValue(path)).ToList();
        unused.ForEach(File.Delete);
        return unused;
    }

    /// <summary>The two forms that <see cref="SetupFiles"/> writes, each alone on its line.</summary>
    private static bool IsLineOf(string line, string key)
    {
        var words = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return words is [var name, "=", ['"', .., '"']] && (name == key || name == $"member.{key}");
    }
}

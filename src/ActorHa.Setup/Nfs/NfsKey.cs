using System.Net;
using System.Text.Json;
using ActorHa.Core;
using ActorHa.Hocon;
using ActorHa.Hooks;

namespace ActorHa.Setup.Nfs;

/// <summary>The SSH key with which a host drops a dead host's locks on a Linux NFS server, and its installation there.</summary>
public sealed class NfsKey(LocalMachine host)
{
    /// <summary>The private key's file.</summary>
    public const string KeyFile = "/etc/actorha/nfs-key";

    private const string Ssh = "/usr/bin/ssh", Keygen = "/usr/bin/ssh-keygen";

    private static readonly string[] Command = [Ssh, "-i", KeyFile, "root@{server}"];

    private readonly string _key = host.At(KeyFile);

    /// <summary>A line for each installation. It is written before the key, so a key without it was set up by hand.</summary>
    private readonly string _record = host.At($"{KeyFile}.installed");

    /// <summary>The line of the configuration that uses the key.</summary>
    public static string Setting => $"cluster.policies.nfs-command = [{string.Join(", ", Command.Select(HoconPrinter.Quoted))}]";

    /// <summary>Whether OpenSSH's client is installed.</summary>
    public bool HasPrograms => File.Exists(host.At(Ssh)) && File.Exists(host.At(Keygen));

    /// <summary>Whether an operator has made the key, and so looks after it.</summary>
    public bool IsMadeByHand => File.Exists(_key) && !File.Exists(_record);

    private string[] Installations => File.Exists(_record) ? File.ReadAllLines(_record) : [];

    /// <summary>Whether a configuration has exactly <see cref="Setting"/>.</summary>
    public static bool IsUsedBy(ClusterConfig config)
    {
        if (config.Policies.NfsCommand is not { } command) return false;
        using var words = JsonDocument.Parse(command);
        return words.RootElement.EnumerateArray().Select(word => word.GetString()).SequenceEqual(Command);
    }

    /// <summary>Whether <see cref="Install"/> has succeeded with these arguments.</summary>
    public bool IsInstalled(string cluster, MemberAddress self, IPAddress server) =>
        File.Exists(_key) && Installations.Contains(Installation(cluster, self, server));

    /// <summary>
    /// Makes the key if it is missing, and logs in to the server once. On the terminal, ssh asks whether a new host key is right, and for
    /// root's password.
    /// </summary>
    /// <exception cref="SetupException">A program has failed.</exception>
    public void Install(string cluster, MemberAddress self, IPAddress server)
    {
        if (!File.Exists(_key)) Make();
        var script = NfsServerScript.For(cluster, self.Name, PublicKey());
        if (host.RunLong(Ssh, [$"root@{server}", script]) is { } why)
            throw new SetupException(LastLine(why));
        var lines = Installations.Union([Installation(cluster, self, server)]);
        SetupFiles.WritePublic(_record, string.Concat(lines.Select(line => $"{line}\n")));
    }

    /// <summary>Deletes the key, unless it was set up by hand.</summary>
    /// <returns>The servers that still have a line for it.</returns>
    public IReadOnlyList<string> Delete()
    {
        if (!File.Exists(_record)) return [];
        var servers = Installations.Select(line => line.Split(' ')[^1]).Distinct().ToList();
        foreach (var file in new[] { _key, $"{_key}.pub", _record }) File.Delete(file);
        return servers;
    }

    /// <summary>A member that joins again with another address probably mounts from another one too.</summary>
    private static string Installation(string cluster, MemberAddress self, IPAddress server) =>
        $"{cluster} {self.Name} {self.Address} {server}";

    /// <summary>ssh prints the server's banner and its own warnings before the reason.</summary>
    private static string LastLine(string text) => text.Trim().Split('\n')[^1].Trim().TrimEnd('.');

    private void Make()
    {
        SetupFiles.WritePublic(_record, "");
        if (host.Run(Keygen, ["-q", "-t", "ed25519", "-N", "", "-f", _key]) is { } why)
            throw new SetupException($"ssh-keygen has failed: {LastLine(why)}");
    }

    /// <summary>The key's type and value, without its comment.</summary>
    private string PublicKey()
    {
        var text = File.Exists($"{_key}.pub") ? File.ReadAllText($"{_key}.pub") : host.OutputOf(Keygen, ["-y", "-P", "", "-f", _key]);
        return text?.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries) is [var type, var value, ..]
            ? $"{type} {value}"
            : throw new SetupException($"the public key of {KeyFile} cannot be read");
    }
}

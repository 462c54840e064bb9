namespace ActorHa.Setup.Nfs;

/// <summary>The command that installs <c>ops/nfs-clients</c> and a host's key on an NFS server.</summary>
public static class NfsServerScript
{
    /// <summary>The text for root's login shell there.</summary>
    /// <param name="cluster">The cluster's name.</param>
    /// <param name="host">The host's name.</param>
    /// <param name="publicKey">The key's type and value.</param>
    public static string For(string cluster, string host, string publicKey)
    {
        string[] words = [Resource("install-key.sh"), "install-key", cluster, host, publicKey, Resource("nfs-clients")];
        return $"sh -c {string.Join(' ', words.Select(Quoted))}";
    }

    private static string Quoted(string word) => $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    private static string Resource(string name)
    {
        using var reader = new StreamReader(typeof(NfsServerScript).Assembly.GetManifestResourceStream(name)!);
        return reader.ReadToEnd();
    }
}

namespace ActorHa.Configuration;

/// <summary>What QEMU's arguments say.</summary>
public static class QemuArguments
{
    /// <summary>Whether the driver says this argument itself: by it the process is found again.</summary>
    public static bool AreTheDriversOwn(string argument) => argument.StartsWith('-') && argument.TrimStart('-') is "name" or "pidfile" or "daemonize";

    /// <summary>What a process with these arguments takes on a host, MiB; 0 if they do not say.</summary>
    public static long HostMemoryMb(IReadOnlyList<string> words)
    {
        var size = words.Zip(words.Skip(1)).LastOrDefault(pair => pair.First is "-m" or "--m").Second;
        var bytes = size is null ? null : QemuArgumentParser.Memory(size);
        // No host has more, and the sum of all guests must not overflow.
        return bytes is < 1L << 46 ? LibvirtDomain.HostMemoryMb(bytes.Value) : 0;
    }
}

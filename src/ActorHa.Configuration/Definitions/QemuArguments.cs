namespace ActorHa.Configuration;

/// <summary>Answers questions about a QEMU command line.</summary>
public static class QemuArguments
{
    /// <summary>Whether the option is reserved for the driver, which needs it to find the process again.</summary>
    public static bool IsReservedForDriver(string argument) =>
        argument.StartsWith('-') && argument.TrimStart('-') is "name" or "pidfile" or "daemonize";

    /// <summary>The host memory that a process with these arguments needs, in MiB; 0 if unknown.</summary>
    public static long HostMemoryMb(IReadOnlyList<string> words)
    {
        var size = words.Zip(words.Skip(1)).LastOrDefault(pair => pair.First is "-m" or "--m").Second;
        var bytes = size is null ? null : QemuArgumentParser.Memory(size);
        // No host has more, and the sum of all guests must not overflow.
        return bytes is < 1L << 46 ? LibvirtDomain.HostMemoryMb(bytes.Value) : 0;
    }
}

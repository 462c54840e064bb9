using System.Net.Sockets;

namespace ActorHa.Agent.Os;

/// <summary>Recognises the errors of a full or read-only disk, after which the agent continues without writing.</summary>
public static class DiskWriteErrors
{
    // The errno values of Linux.
    private const int NoSpace = 28;
    private const int ReadOnly = 30;
    private const int NoQuota = 122;

    /// <summary>Whether an exception, or one of its inner exceptions, reports a full or read-only disk.</summary>
    public static bool IsDiskUnwritable(Exception? fault) => fault switch
    {
        null => false,
        SocketException { NativeErrorCode: NoSpace or ReadOnly or NoQuota } => true,
        IOException { HResult: NoSpace or ReadOnly or NoQuota } => OperatingSystem.IsLinux(),
        _ => IsDiskUnwritable(fault.InnerException),
    };
}

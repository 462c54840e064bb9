using System.Net.Sockets;

namespace ActorHa.Agent.Os;

/// <summary>Tells a disk on which nothing can be written from other faults: the agent goes on without writing.</summary>
public static class WriteErrors
{
    // Linux' numbers.
    private const int NoSpace = 28;
    private const int ReadOnly = 30;
    private const int NoQuota = 122;

    /// <summary>Whether that is what this fault, or what lies behind it, says.</summary>
    public static bool IsSaidBy(Exception? fault) => fault switch
    {
        null => false,
        SocketException { NativeErrorCode: NoSpace or ReadOnly or NoQuota } => true,
        IOException { HResult: NoSpace or ReadOnly or NoQuota } => OperatingSystem.IsLinux(),
        _ => IsSaidBy(fault.InnerException),
    };
}

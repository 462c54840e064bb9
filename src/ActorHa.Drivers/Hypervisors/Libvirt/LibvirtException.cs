using System.Runtime.InteropServices;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>What libvirt answered instead of doing it. Its codes are coarse: look at the state before you believe one.</summary>
internal sealed class LibvirtException(int code, string message) : IOException($"libvirt: {message}")
{
    internal int Code => code;

    /// <summary>Of the call that this thread made last.</summary>
    internal static LibvirtException Last()
    {
        // struct _virError: code, domain, message.
        var error = LibvirtCalls.virGetLastError();
        return error == 0
            ? new LibvirtException(0, "it failed without an error message")
            : new LibvirtException(Marshal.ReadInt32(error), Marshal.PtrToStringUTF8(Marshal.ReadIntPtr(error, 8)) ?? "it failed");
    }
}

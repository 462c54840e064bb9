using System.Runtime.InteropServices;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>An error from libvirt. Its codes are coarse, so check the domain's state before relying on one.</summary>
internal sealed class LibvirtException(int code, string message) : IOException($"libvirt: {message}")
{
    internal int Code => code;

    /// <summary>The error of this thread's last call to libvirt.</summary>
    internal static LibvirtException Last()
    {
        // struct _virError: code, domain, message.
        var error = LibvirtCalls.virGetLastError();
        return error == 0
            ? new LibvirtException(0, "it failed without an error message")
            : new LibvirtException(Marshal.ReadInt32(error), Marshal.PtrToStringUTF8(Marshal.ReadIntPtr(error, 8)) ?? "it failed");
    }
}

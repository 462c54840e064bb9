using System.Runtime.InteropServices;
using System.Text.RegularExpressions;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>An error from libvirt. Its codes are coarse, so check the domain's state before relying on one.</summary>
internal sealed partial class LibvirtException(int code, string message) : IOException($"libvirt: {DiskOption().Replace(message, "")}")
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

    /// <summary>QEMU repeats a disk's whole option before the cause. It is left out, so that the cause fits into the journal.</summary>
    [GeneratedRegex(@"-blockdev \{.*?\}: ")]
    private static partial Regex DiskOption();
}

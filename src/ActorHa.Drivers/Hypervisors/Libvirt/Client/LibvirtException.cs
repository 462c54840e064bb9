using System.Runtime.InteropServices;
using System.Text.RegularExpressions;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>An error from libvirt. Its codes are coarse, so check the domain's state before relying on one.</summary>
internal sealed partial class LibvirtException(int code, string message) : IOException($"libvirt: {FileOption().Replace(message, "")}")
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

    /// <summary>
    /// QEMU repeats a disk's whole option before the cause. That of a file or a device is left out, so that the cause fits into the
    /// journal. That of a network disk stays, because the cause may not name the disk or its protocol.
    /// </summary>
    [GeneratedRegex("""-blockdev \{"driver":"(file|host_device)".*?\}:\s""")]
    private static partial Regex FileOption();
}

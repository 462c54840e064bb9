using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Hypervisors;

/// <summary>
/// Collects what a VM needs and this host lacks. It only looks: no device is opened, nothing is locked or written, and what cannot be
/// judged counts as present. May be stuck in storage.
/// </summary>
internal sealed class HostPrerequisiteCheck
{
    private const int MaxChainDepth = 200;
    private const int MaxNamed = 5;
    private const string UsbDevices = "/sys/bus/usb/devices";

    private readonly List<string> _missing = [];

    /// <summary>See <see cref="IVmProcessMonitor.IsProvidedAtStart"/>.</summary>
    internal Func<string, bool> IsProvidedAtStart { get; init; } = _ => false;

    /// <summary>Whether nothing is missing so far.</summary>
    internal bool AreMet => _missing.Count == 0;

    /// <summary>Names what is missing; empty where nothing is.</summary>
    public override string ToString()
    {
        var named = string.Join(", ", _missing.Take(MaxNamed));
        return _missing.Count > MaxNamed ? $"{named} and {_missing.Count - MaxNamed} more" : named;
    }

    /// <summary>Notes something that is missing.</summary>
    internal void Lack(string what)
    {
        if (!_missing.Contains(what)) _missing.Add(what);
    }

    /// <summary>A file, directory or device. A relative path is not judged.</summary>
    /// <returns>Whether it is a regular file that is there.</returns>
    internal bool Path(string? path, string? what = null)
    {
        if (path is not ['/', ..]) return false;
        var error = RootSquashFileAccess.Look(path, out var isRegular);
        if (error is RootSquashFileAccess.NoEntry or RootSquashFileAccess.NoDirectory) Lack(what ?? path);
        // QEMU's user may reach what we may not.
        else if (error is not (0 or RootSquashFileAccess.NoAccess or RootSquashFileAccess.NotPermitted))
            Lack($"{what ?? path} ({Marshal.GetPInvokeErrorMessage(error)})");
        return isRegular;
    }

    /// <summary>The directory of a file or socket that the start creates.</summary>
    internal void DirectoryOf(string? path)
    {
        if (path is ['/', ..] && System.IO.Path.GetDirectoryName(path) is { } directory) Path(directory, $"the directory {directory}");
    }

    /// <summary>An image, with the backing files that its header names.</summary>
    /// <param name="path">The image.</param>
    /// <param name="mayHaveBacking">False for a raw image, whose first bytes are the guest's, and where the chain is spelled out.</param>
    internal void Image(string? path, bool mayHaveBacking)
    {
        if (path is not null && IsProvidedAtStart(path)) return;
        for (var depth = 0; depth < MaxChainDepth; depth++)
        {
            if (!Path(path, depth == 0 ? null : $"the backing file {path}") || !mayHaveBacking) return;
            if (Qcow2Header.Of(path!) is not { } header) return;
            (path, mayHaveBacking) = (header.Backing, !header.IsBackingRaw);
        }
    }

    /// <summary>A network interface; <paramref name="kind"/> says what it is to the VM.</summary>
    internal void Interface(string? name, string kind)
    {
        if (!string.IsNullOrEmpty(name) && InterfaceIndex(name) == 0) Lack($"the {kind} {name}");
    }

    /// <summary>An address to listen on. A name is not judged: looking it up may take long.</summary>
    internal void ListenAddress(string? text)
    {
        if (!IPAddress.TryParse(text?.Trim('[', ']'), out var address)) return;
        if (address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any)) return;
        try
        {
            // Any free port, and nothing is accepted: the kernel says whether QEMU could bind there.
            using var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(new IPEndPoint(address, 0));
        }
        catch (SocketException e)
        {
            if (e.SocketErrorCode is SocketError.AddressNotAvailable or SocketError.AddressFamilyNotSupported)
                Lack($"the listen address {address}");
        }
    }

    /// <summary>A PCI device, as <c>0000:03:00.0</c>.</summary>
    internal void PciDevice(string address) => Path($"/sys/bus/pci/devices/{address}", $"the PCI device {address}");

    /// <summary>A USB device by its vendor and product.</summary>
    internal void UsbProduct(long vendor, long product)
    {
        var devices = Directory.Exists(UsbDevices) ? Directory.GetDirectories(UsbDevices) : [];
        if (!Array.Exists(devices, device => Has(device, "idVendor", vendor) && Has(device, "idProduct", product)))
            Lack($"the USB device {vendor:x4}:{product:x4}");

        static bool Has(string device, string file, long id) =>
            ProcessTable.ReadFile($"{device}/{file}") is { } text && Encoding.ASCII.GetString(text).Trim() == $"{id:x4}";
    }

    /// <summary>A USB device by where it is plugged in.</summary>
    internal void UsbAddress(long bus, long device) =>
        Path($"/dev/bus/usb/{bus:000}/{device:000}", $"the USB device {device} on bus {bus}");

    /// <summary>A number as QEMU and libvirt write it: decimal, or hexadecimal after <c>0x</c>.</summary>
    internal static long? Number(string? text)
    {
        var isHex = text?.StartsWith("0x", StringComparison.OrdinalIgnoreCase) == true;
        var style = isHex ? NumberStyles.AllowHexSpecifier : NumberStyles.None;
        return long.TryParse(isHex ? text![2..] : text, style, CultureInfo.InvariantCulture, out var number) ? number : null;
    }

    [DllImport("libc", EntryPoint = "if_nametoindex")]
    private static extern uint InterfaceIndex([MarshalAs(UnmanagedType.LPUTF8Str)] string name);
}

using System.ComponentModel;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace ActorHa.Drivers.Fencing.Watchdog;

/// <summary>What <see cref="DescriptorStore"/> needs of systemd.</summary>
internal interface ISystemdCalls
{
    /// <summary>Sends a message of sd_notify(3). True says only that it was sent, because systemd does not answer.</summary>
    bool Notify(string message, SafeFileHandle? descriptor);

    /// <summary>The output of <c>systemctl show</c> with these arguments; null if it has failed.</summary>
    Task<string?> ShowAsync(string[] arguments);
}

/// <summary>Talks to the systemd that has started this process.</summary>
/// <param name="notifySocket">The value of NOTIFY_SOCKET.</param>
internal sealed class SystemdCalls(string notifySocket) : ISystemdCalls
{
    private const int SolSocket = 1, ScmRights = 1, SetDescriptorFlags = 2, CloseOnExec = 1;

    private static readonly TimeSpan ShowTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Takes an inherited descriptor, and keeps it from this process's children; null if it is not open.</summary>
    public static SafeFileHandle? Adopt(int descriptor) =>
        Fcntl(descriptor, SetDescriptorFlags, CloseOnExec) == 0 ? new SafeFileHandle(descriptor, ownsHandle: true) : null;

    public bool Notify(string message, SafeFileHandle? descriptor)
    {
        try
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
            socket.Connect(new UnixDomainSocketEndPoint(notifySocket.StartsWith('@') ? $"\0{notifySocket[1..]}" : notifySocket));
            // The caller feeds the watchdog, so it must not wait for a systemd that hangs.
            socket.Blocking = false;
            return Send(socket, Encoding.UTF8.GetBytes(message), descriptor);
        }
        catch (SocketException)
        {
            return false;
        }
    }

    public Task<string?> ShowAsync(string[] arguments) =>
        Task.Factory.StartNew(() => Show(arguments), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static string? Show(string[] arguments)
    {
        try
        {
            var run = new ProcessRunner(ShowTimeout).Run(ProcessRunner.Isolated("systemctl", ["show", .. arguments], []));
            return run.ExitCode == 0 ? run.ReadOutput() : null;
        }
        catch (Win32Exception)
        {
            return null;
        }
    }

    private static unsafe bool Send(Socket socket, byte[] message, SafeFileHandle? descriptor)
    {
        fixed (byte* text = message)
        {
            var part = new Part((nint)text, message.Length);
            var rights = new Rights(sizeof(nint) + (3 * sizeof(int)), SolSocket, ScmRights, (int)(descriptor?.DangerousGetHandle() ?? -1));
            var header = new Header(0, 0, (nint)(&part), 1, (nint)(&rights), descriptor is null ? 0 : sizeof(Rights), 0);
            return SendMessage(socket.SafeHandle, (nint)(&header), 0) == message.Length;
        }
    }

    [DllImport("libc", EntryPoint = "sendmsg")]
    private static extern nint SendMessage(SafeHandle socket, nint header, int flags);

    [DllImport("libc", EntryPoint = "fcntl")]
    private static extern int Fcntl(int descriptor, int command, int argument);

    /// <summary>struct iovec.</summary>
    private readonly record struct Part(nint Start, nint Length);

    /// <summary>struct cmsghdr, followed by one descriptor.</summary>
    private readonly record struct Rights(nint Length, int Level, int Type, int Descriptor);

    /// <summary>struct msghdr.</summary>
    private readonly record struct Header(nint Name, int NameLength, nint Parts, nint Count, nint Control, nint ControlLength, int Flags);
}

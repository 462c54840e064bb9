using System.Globalization;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace ActorHa.Agent.Os;

/// <summary>
/// Ensures that a host runs only one agent, because each assumes that it alone starts VMs there. It holds an exclusive lock on a file in
/// the state directory until disposal or the end of the process. The file is never deleted, because a new file would be a different lock.
/// </summary>
/// <remarks>
/// A host whose disk is full or read-only still has VMs to watch. A file that is there can be locked all the same; where there is none, the
/// directory is locked instead, until the file can be made.
/// </remarks>
public sealed partial class SingleAgentLock : IDisposable
{
    private const int WouldBlock = 11;
    private static readonly TimeSpan TryAgain = TimeSpan.FromSeconds(5);

    private readonly SafeFileHandle? _folder;
    private readonly Timer? _later;
    private FileStream? _file;

    private SingleAgentLock(string path, FileStream? file, SafeFileHandle? folder)
    {
        (_file, _folder) = (file, folder);
        if (file is null) _later = new Timer(_ => MakeFile(path), null, TryAgain, TryAgain);
    }

    /// <summary>Takes the lock without waiting.</summary>
    /// <param name="stateDirectory">A directory on a local file system; created where it is missing.</param>
    /// <exception cref="SingleAgentLockException">
    /// Another process holds it, or nothing can be locked: one line for the operator.
    /// </exception>
    public static SingleAgentLock Take(string stateDirectory)
    {
        var path = Path.Combine(stateDirectory, "agent.lock");
        var holder = Path.Combine(stateDirectory, "agent.pid"); // for the message only
        try
        {
            PrivateFiles.MakeFolder(stateDirectory);
            var file = OpenLocked(path);
            var folder = file is null && OperatingSystem.IsLinux() ? LockFolder(stateDirectory) : null;
            WritePid(holder);
            return new SingleAgentLock(path, file, folder);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new SingleAgentLockException(IsHeld(e)
                ? $"another agent{Holder(holder)} runs on this host already: it holds {path}"
                : $"the lock {path} cannot be taken: {e.Message}", e);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _later?.Dispose();
        _file?.Dispose();
        _folder?.Dispose();
    }

    /// <summary>The file, locked; null where there is none and none can be made.</summary>
    private static FileStream? OpenLocked(string path)
    {
        FileStream file;
        try
        {
            file = PrivateFiles.OpenAlone(path);
        }
        catch (Exception e) when (DiskWriteErrors.IsDiskUnwritable(e))
        {
            if (!File.Exists(path)) return null;
            // A file that is opened read-only can still be locked.
            file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.None);
        }
        try
        {
            // The runtime has called flock(2), but ignores a file system that cannot lock. This call reports that failure.
            if (OperatingSystem.IsLinux()) Lock(file.SafeFileHandle);
            return file;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    private void MakeFile(string path)
    {
        try
        {
            _file ??= OpenLocked(path);
            if (_file is not null) _later?.Dispose();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The timer tries again.
        }
    }

    // A lock that another process holds gives EWOULDBLOCK (11) on Linux, and a sharing violation on Windows.
    private static bool IsHeld(Exception e) => e.HResult == (OperatingSystem.IsWindows() ? unchecked((int)0x80070020) : WouldBlock);

    // Writes this process's ID for the error message of a second agent.
    private static void WritePid(string file)
    {
        try
        {
            File.WriteAllText(file, Environment.ProcessId.ToString(CultureInfo.InvariantCulture) + "\n");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The lock works without this file, so a full disk does not stop the agent.
        }
    }

    private static string Holder(string file)
    {
        try
        {
            return int.TryParse(File.ReadAllText(file), CultureInfo.InvariantCulture, out var pid) ? $" (process {pid})" : "";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }

    private static SafeFileHandle LockFolder(string path)
    {
        const int closeOnExec = 0x80000;
        var folder = Open(path, closeOnExec);
        if (folder.IsInvalid) throw Refusal();
        try
        {
            Lock(folder);
            return folder;
        }
        catch
        {
            folder.Dispose();
            throw;
        }
    }

    private static void Lock(SafeFileHandle file)
    {
        const int exclusiveNow = 2 | 4; // LOCK_EX | LOCK_NB
        if (Flock(file, exclusiveNow) != 0) throw Refusal();
    }

    private static IOException Refusal()
    {
        var code = Marshal.GetLastPInvokeError();
        return new IOException(Marshal.GetPInvokeErrorMessage(code), code);
    }

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial SafeFileHandle Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "flock", SetLastError = true)]
    private static partial int Flock(SafeFileHandle file, int operation);
}

/// <summary>The host's lock could not be taken. The message is one line for the operator.</summary>
public sealed class SingleAgentLockException(string message, Exception? inner = null) : Exception(message, inner);

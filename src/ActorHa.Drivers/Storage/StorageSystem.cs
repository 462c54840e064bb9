using System.ComponentModel;
using System.Text;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Storage;

/// <summary>How a program has ended.</summary>
internal sealed record ProgramResult(int ExitCode, string Output, string Errors);

/// <summary>This host's programs and kernel files, as the storage drivers use them. All calls block.</summary>
internal class StorageSystem
{
    private const int MaxOutput = 4 << 20;

    public virtual TimeProvider Time => TimeProvider.System;

    /// <summary>The text of a file under /proc or /sys; null if there is none.</summary>
    public virtual string? Read(string path) => ProcessTable.ReadFile(path) is { } bytes ? Encoding.UTF8.GetString(bytes).Trim() : null;

    /// <summary>The names in a folder; none if it is missing.</summary>
    public virtual IEnumerable<string> List(string folder) =>
        Directory.Exists(folder)
            ? Directory.GetFileSystemEntries(folder).Select(path => Path.GetFileName(path)).Order(StringComparer.Ordinal)
            : [];

    /// <summary>Whether a path is a folder that has nothing in it.</summary>
    public virtual bool IsEmptyFolder(string path) => Directory.Exists(path) && !Directory.EnumerateFileSystemEntries(path).Any();

    /// <summary>A path without symbolic links; null if there is no such file.</summary>
    public virtual string? Resolve(string path) => RootSquashFileAccess.Resolve(path);

    /// <summary>See <see cref="PageCache.Drop"/>.</summary>
    public virtual void DropCachedPages(string device) => PageCache.Drop(device);

    /// <summary>The name of the block device at a path, as in /sys/class/block; null if it is none.</summary>
    public string? DeviceOf(string path) =>
        Resolve(path) is { } real && real.StartsWith("/dev/", StringComparison.Ordinal) ? KernelName(real) : null;

    /// <summary>Runs a program, and returns its output.</summary>
    /// <exception cref="IOException">The program has failed, is not installed, or has timed out.</exception>
    public string Ask(TimeSpan timeout, params string[] words) => Checked(words[0], Run(timeout, words));

    /// <summary>The program's output, if it has succeeded.</summary>
    public static string Checked(string program, ProgramResult result) => result.ExitCode == 0
        ? result.Output
        : throw new IOException(
            PlainText.Short($"{Path.GetFileName(program)} exited with code {result.ExitCode}: {result.Errors.Trim()}", 300));

    /// <summary>Runs a program without a shell, and without the agent's variables, which may hold passwords.</summary>
    /// <exception cref="IOException">The program is not installed, or has timed out.</exception>
    public virtual ProgramResult Run(TimeSpan timeout, string[] words, params (string Name, string Value)[] variables)
    {
        var program = ProgramLocator.OnPath(words[0]) ?? throw new IOException($"{words[0]} is not installed");
        var runner = new ProcessRunner(timeout) { MaxOutputBytes = MaxOutput, MaxErrorBytes = MaxOutput, KillsProcessTree = true };
        try
        {
            var run = runner.Run(ProcessRunner.Isolated(program, words[1..], variables));
            if (run.ExitCode is { } exitCode) return new(exitCode, run.ReadOutput(), run.ReadErrors());
            throw new StorageTimeoutException($"{Path.GetFileName(program)} has not ended within {Spans.Of(timeout)}");
        }
        catch (Win32Exception e)
        {
            throw new IOException($"{program} cannot be started: {e.Message}", e);
        }
    }

    /// <summary>Without udev, /dev/mapper holds device nodes and no links.</summary>
    private string? KernelName(string device)
    {
        var name = Path.GetFileName(device);
        if (Read($"/sys/class/block/{name}/dev") is not null) return name;
        if (Path.GetDirectoryName(device) != "/dev/mapper") return null;
        return List("/sys/class/block").FirstOrDefault(other => Read($"/sys/class/block/{other}/dm/name") == name);
    }
}

/// <summary>The storage, or a program that asks it, has not answered in time.</summary>
internal sealed class StorageTimeoutException(string message) : IOException(message);

using ActorHa.Hooks;
using ActorHa.Setup;
using static ActorHa.Setup.Services.WitnessContainer;

namespace ActorHa.Cli.Witness;

/// <summary>The container's volume. Without one, a recreated container would have forgotten its votes.</summary>
internal static class WitnessVolume
{
    /// <summary>The targets of the image's links.</summary>
    private static readonly string[] Folders = [$"{Volume}/member/etc", $"{Volume}/member/state", $"{Volume}/member/etcd"];

    /// <summary>Checks and prepares it. The result keeps a second container from using it.</summary>
    /// <exception cref="SetupException">It is missing, cannot be written, or is in use.</exception>
    public static IDisposable Open(LocalMachine host)
    {
        if (OperatingSystem.IsWindows() || !IsThis(host))
            throw new SetupException("this command runs only in the witness's image: with the package, run actorha join TOKEN");
        var mount = File.ReadLines(host.At("/proc/mounts")).Select(line => line.Split(' ')).LastOrDefault(row => row is [_, Volume, ..]);
        if (mount is null or [_, _, "tmpfs" or "ramfs", ..])
            throw new SetupException(
                $"no volume on a disk is mounted at {Volume}, so the witness would forget its votes: add -v actorha-witness:{Volume}");
        try
        {
            foreach (var folder in new[] { $"{Volume}/member", Path.GetDirectoryName(ControlSocket)! })
                Directory.CreateDirectory(host.At(folder), AtomicFile.Private | UnixFileMode.UserExecute);
            foreach (var folder in Folders) Directory.CreateDirectory(host.At(folder));
            return new FileStream(host.At($"{Volume}/lock"), FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
        }
        catch (UnauthorizedAccessException e)
        {
            throw new SetupException($"the volume cannot be written ({e.Message}): give its folder to the container's user", e);
        }
        catch (IOException e)
        {
            throw new SetupException($"the volume is read-only, or another container uses it ({e.Message})", e);
        }
    }
}

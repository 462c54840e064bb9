namespace ActorHa.Agent.Os;

/// <summary>Folders and files of the agent's own: whoever could open its lock could hold it, and no agent would start.</summary>
public static class PrivateFiles
{
    private const UnixFileMode Owner = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Makes a folder that nobody else can look into. One that is there stays as it is: it may be used by others, too.</summary>
    public static void MakeFolder(string path)
    {
        if (OperatingSystem.IsWindows()) Directory.CreateDirectory(path);
        else Directory.CreateDirectory(path, Owner | UnixFileMode.UserExecute);
    }

    /// <summary>Opens a file that nobody else can open, whatever the umask, and whoever has made it before.</summary>
    public static FileStream OpenAlone(string path)
    {
        var how = new FileStreamOptions { Mode = FileMode.OpenOrCreate, Access = FileAccess.ReadWrite, Share = FileShare.None };
        if (OperatingSystem.IsWindows()) return new FileStream(path, how);
        // Before it is opened: an agent of 0.1.0 has left it open to all.
        if (File.Exists(path)) File.SetUnixFileMode(path, Owner);
        how.UnixCreateMode = Owner;
        return new FileStream(path, how);
    }
}

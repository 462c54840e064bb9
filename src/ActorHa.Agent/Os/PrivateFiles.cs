namespace ActorHa.Agent.Os;

/// <summary>
/// Creates files and folders that only the agent's user can open. Another user could otherwise hold the lock, and keep the agent from
/// starting.
/// </summary>
public static class PrivateFiles
{
    private const UnixFileMode Owner = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Creates a private folder. An existing one keeps its permissions, because others may use it too.</summary>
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
        // Version 0.1.0 created the file with access for all users.
        if (File.Exists(path)) File.SetUnixFileMode(path, Owner);
        how.UnixCreateMode = Owner;
        return new FileStream(path, how);
    }
}

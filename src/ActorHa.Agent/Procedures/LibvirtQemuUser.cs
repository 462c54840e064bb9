namespace ActorHa.Agent.Procedures;

/// <summary>
/// The user that libvirt runs QEMU as. Without <c>dynamic_ownership</c> an image must belong to that user, and on NFS with
/// <c>root_squash</c> root may be unable to create, read or delete one.
/// </summary>
internal sealed record LibvirtQemuUser(string UserId, string GroupId)
{
    /// <summary>Null if libvirt does not answer, or names no user.</summary>
    public static LibvirtQemuUser? Find() => LibvirtCapabilities.Read()?.QemuUser;

    /// <summary>Runs a program as root, and if that fails, as QEMU's user.</summary>
    public static byte[] RunAsRootOrUser(params string[] words)
    {
        try
        {
            return LocalProgramRunner.Bytes(words);
        }
        catch (IOException)
        {
            if (Find() is not { } user) throw;
            return LocalProgramRunner.Bytes(user.Command(words));
        }
    }

    /// <summary>Makes a sparse copy that belongs to this user. It never replaces a file.</summary>
    public void Copy(string source, string target)
    {
        string[] copy = ["dd", $"if={source}", $"of={target}", "bs=1M", "conv=excl,sparse,fsync", "status=none"];
        if (LocalProgramRunner.TryText(Command(copy)) is not null) return;

        // Only root may write to the directory, as to libvirt's default pool.
        LocalProgramRunner.Text(copy);
        LocalProgramRunner.Text("chown", "--no-dereference", $"+{UserId}:+{GroupId}", target);
    }

    private string[] Command(string[] words) => ["setpriv", $"--reuid={UserId}", $"--regid={GroupId}", "--init-groups", .. words];
}

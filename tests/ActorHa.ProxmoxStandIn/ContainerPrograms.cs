using System.Diagnostics;
using System.Globalization;

namespace ActorHa.ProxmoxStandIn;

/// <summary>Installs and calls the shell scripts in <c>Containers/</c>.</summary>
public static class ContainerPrograms
{
    /// <summary>What they need.</summary>
    public const string Needs = "lxc-start busybox setpriv flock";

    /// <summary>Makes the root of a container with these empty files: see <c>Containers/guest-init</c>.</summary>
    /// <param name="programs">The folder into which a node was installed.</param>
    /// <param name="root">The new folder.</param>
    /// <param name="files">The files.</param>
    public static void MakeRoot(string programs, string root, params string[] files)
    {
        if (Run(Path.Combine(programs, "make-root"), [root, .. files]) != 0) throw new IOException($"{root} could not be made");
    }

    /// <summary>Runs one of this node's.</summary>
    internal static int Call(string program, params string[] words) =>
        Run(Path.Combine(Path.GetDirectoryName(Environment.GetCommandLineArgs()[1])!, program), words);

    internal static void Install(StandInNode node, string folder)
    {
        var assembly = typeof(ContainerPrograms).Assembly;
        foreach (var name in assembly.GetManifestResourceNames().Append("ct-api"))
        {
            using var script = new StreamReader(assembly.GetManifestResourceStream(name == "ct-api" ? "pct" : name)!);
            Programs.Write(Path.Combine(folder, name), script.ReadToEnd());
        }

        File.WriteAllText(Path.Combine(folder, "node.env"), string.Create(CultureInfo.InvariantCulture, $"""
            node='{node.Name}' pve='{node.Mount}' run='{node.Run}' task_logs='{node.TaskLogs}' snippets='{node.Snippets}'
            refused='{node.Refused}' backups_last='{node.BackupsLast}' store='{node.Store}' load={node.LoadMs / 1000.0}
            lxc_path='{node.LxcPath}' groups='{node.ControlGroups}' systemctl='{folder}/systemctl'

            """));
    }

    private static int Run(string program, string[] words)
    {
        using var call = Process.Start("bash", [program, .. words]);
        call.WaitForExit();
        return call.ExitCode;
    }
}

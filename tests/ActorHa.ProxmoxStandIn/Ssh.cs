using System.Diagnostics;
using System.Text.Json;

namespace ActorHa.ProxmoxStandIn;

/// <summary>Runs a program of Proxmox's on a node, in the place of ssh: requests and answers are files in the shared directory.</summary>
public static class Ssh
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    /// <summary>Runs one and waits for its end.</summary>
    /// <param name="node">Where.</param>
    /// <param name="words">One of Proxmox's programs or a path, and the arguments.</param>
    public static SshAnswer Run(StandInNode node, params string[] words)
    {
        var call = Path.Combine(FolderOf(node), $"{Guid.NewGuid():n}");
        Put($"{call}.request", words);
        for (var began = Stopwatch.GetTimestamp(); !File.Exists($"{call}.answer"); Thread.Sleep(Pause))
        {
            if (Stopwatch.GetElapsedTime(began) < Timeout && !new Ring(node).IsDown(node.Name)) continue;
            File.Delete($"{call}.request");
            return new SshAnswer(255, $"{node.Name} does not answer");
        }
        return JsonSerializer.Deserialize<SshAnswer>(File.ReadAllText($"{call}.answer"))!;
    }

    /// <summary>Answers for as long as the node runs.</summary>
    internal static void Serve(StandInNode node)
    {
        for (var folder = FolderOf(node); Directory.Exists(folder); Thread.Sleep(Pause))
        {
            foreach (var request in Directory.GetFiles(folder, "*.request"))
            {
                var words = JsonSerializer.Deserialize<string[]>(File.ReadAllText(request))!;
                File.Delete(request);
                new Thread(() => Put(Path.ChangeExtension(request, "answer"), Answer(node, words))) { IsBackground = true }.Start();
            }
        }
    }

    private static SshAnswer Answer(StandInNode node, string[] words) =>
        node.IsStopped("ssh") ? new(255, $"ssh: connect to host {node.Name} port 22: Connection refused") : Execute(words);

    private static SshAnswer Execute(string[] words)
    {
        var how = Path.IsPathRooted(words[0])
            ? new ProcessStartInfo(words[0], words[1..])
            : new ProcessStartInfo(Programs.DotNet, Programs.Own(words[0], words[1..]));
        how.RedirectStandardOutput = how.RedirectStandardError = true;
        using var program = Process.Start(how)!;
        var said = program.StandardError.ReadToEnd() + program.StandardOutput.ReadToEnd();
        program.WaitForExit();
        return new SshAnswer(program.ExitCode, said.Trim());
    }

    private static string FolderOf(StandInNode node) => Directory.CreateDirectory(Path.Combine(node.Store, "ssh", node.Name)).FullName;

    private static void Put<T>(string file, T content)
    {
        File.WriteAllText($"{file}.new", JsonSerializer.Serialize(content));
        File.Move($"{file}.new", file);
    }
}

/// <summary>How a program has ended.</summary>
/// <param name="Code">Its exit code.</param>
/// <param name="Said">Its output.</param>
public sealed record SshAnswer(int Code, string Said);

using System.Diagnostics;

namespace ActorHa.Agent.Tests.History;

/// <summary>A disk of some size at a folder; needs root.</summary>
internal sealed class SmallDisk : IDisposable
{
    private readonly string _at;

    public SmallDisk(string at, string size)
    {
        _at = at;
        Tool.Run("mount", "-t", "tmpfs", "-o", $"size={size}", "actorha-test", at);
    }

    public void Grow(string size) => Tool.Run("mount", "-o", $"remount,size={size}", _at);

    public void Dispose() => Tool.Run("umount", "--lazy", _at);
}

/// <summary>Programs that a test needs.</summary>
internal static class Tool
{
    public static void Run(string program, params string[] words)
    {
        var order = new ProcessStartInfo(program, words) { RedirectStandardOutput = true, RedirectStandardError = true };
        using var run = Process.Start(order)!;
        var (said, wrong) = (run.StandardOutput.ReadToEndAsync(), run.StandardError.ReadToEndAsync());
        Assert.True(run.WaitForExit(60_000), $"{program} does not end");
        Assert.True(run.ExitCode == 0, $"{program} {string.Join(' ', words)}: {said.Result}{wrong.Result}");
    }
}

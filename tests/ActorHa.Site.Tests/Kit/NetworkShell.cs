using System.Diagnostics;
using ActorHa.Lab;

namespace ActorHa.Site.Tests;

/// <summary>Runs this machine's own programs in the network of one of the lab's machines.</summary>
internal sealed class NetworkShell(SiteDescription site, string machine, Action<string> say)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(25);

    /// <summary>A script that must succeed; returns what it printed.</summary>
    public async Task<string> RunAsync(string script)
    {
        var (code, text) = await TryAsync(script);
        Assert.True(code == 0, $"{script} exited with {code}: {text}");
        return text;
    }

    public async Task<(int Code, string Text)> TryAsync(string script)
    {
        string[] words = [$"--net={new LabNetwork(site).NamespaceFile(machine)}", "sh", "-ec", $"exec </dev/null 2>&1; {script}"];
        using var process = Process.Start(new ProcessStartInfo("nsenter", words) { RedirectStandardOutput = true })!;
        using var limit = new CancellationTokenSource(Timeout);
        var text = (await process.StandardOutput.ReadToEndAsync(limit.Token)).Trim();
        await process.WaitForExitAsync(limit.Token);
        say($"{machine}$ {script}\n{text}");
        return (process.ExitCode, text);
    }
}

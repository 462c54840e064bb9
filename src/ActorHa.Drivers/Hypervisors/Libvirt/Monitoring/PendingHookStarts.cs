using System.Collections.Concurrent;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Hypervisors.Libvirt;

/// <summary>
/// Starts that the hook has asked about. Between the hook's answer and the process, no file of libvirt shows such a start. So the hook
/// leaves <c>NAME.starting</c> before it asks, and the start counts as open until the daemon shows that it is over.
/// </summary>
/// <param name="folder">Where the hook leaves its markers.</param>
/// <param name="options">The libvirt driver's settings.</param>
/// <param name="client">This host's libvirt.</param>
/// <param name="ids">Which VM a domain is.</param>
internal sealed class PendingHookStarts(string folder, LibvirtOptions options, LibvirtClient client, DomainVmMap ids)
{
    private const string Extension = ".starting";

    /// <summary>The hook gives up before this. Later, its process id may be another program's.</summary>
    private static readonly TimeSpan MaxHookTime = TimeSpan.FromMinutes(1);

    // The markers of starts that have finished. Their files stay, because the hook may be replacing one at any moment.
    private readonly ConcurrentDictionary<string, Marker> _finished = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, SingleFlightWorker<bool>> _questions = new(StringComparer.Ordinal);

    /// <summary>The VMs for which a process may still appear. A daemon that does not answer in time leaves its starts open.</summary>
    internal async Task<HashSet<VmName>> OpenAsync(TimeSpan timeout)
    {
        if (!Directory.Exists(folder)) return [];
        var names = Directory.GetFiles(folder, $"*{Extension}").Select(file => Path.GetFileName(file)[..^Extension.Length]).ToList();
        var open = await Task.WhenAll(names.Select(name => IsOpenAsync(name, timeout)));
        return [.. names.Where((_, i) => open[i]).SelectMany(ids.MayBe)];
    }

    private async Task<bool> IsOpenAsync(string name, TimeSpan timeout)
    {
        if (Read(name) is not { } marker || _finished.GetValueOrDefault(name) == marker) return false;
        // libvirt holds the domain's lock while the hook runs, so a question would only wait.
        if (marker.IsAsking) return true;
        var question = _questions.GetOrAdd(name, _ => new SingleFlightWorker<bool>(() => Ask(name))).RunAsync();
        await question.EndsWithinAsync(timeout);
        return _finished.GetValueOrDefault(name) != Read(name);
    }

    private bool Ask(string name)
    {
        if (Read(name) is not { IsAsking: false } marker || !IsOver(name)) return false;
        _finished[name] = marker;
        return true;
    }

    private bool IsOver(string name)
    {
        try
        {
            return client.Ask(connection =>
            {
                // A domain is active from before the hook is called.
                using var domain = connection.Find(name);
                if (domain is null || !domain.IsActive) return true;
                return DomainStatus.Read(options.RuntimeDirectory, name) is { IsStarting: false, Pid: > 0 };
            });
        }
        catch (IOException)
        {
            // A start does not outlive its daemon.
            return !options.DaemonRuns();
        }
    }

    private Marker? Read(string name)
    {
        var file = Path.Combine(folder, name + Extension);
        try
        {
            return new Marker(File.GetLastWriteTimeUtc(file), File.ReadAllText(file).Trim());
        }
        catch (FileNotFoundException)
        {
            return null;
        }
    }

    private sealed record Marker(DateTime Written, string Pid)
    {
        internal bool IsAsking => Pid.Length > 0 && DateTime.UtcNow - Written < MaxHookTime && Directory.Exists($"/proc/{Pid}");
    }
}

using ActorHa.Agent.Watching;
using ActorHa.Core;
using ActorHa.Hooks;
using ActorHa.Ports.Api;
using Microsoft.Extensions.Logging;

namespace ActorHa.Agent.Hooks;

/// <summary>
/// Installs hooks, and attaches them to the managed VMs once every host has them: a hypervisor that names a script for each VM cannot
/// start it where the script is missing. A VM that is released gets its previous hook setting back.
/// </summary>
/// <param name="list">Folder with the list of managed VMs.</param>
/// <param name="hooks">The hooks that this host may have.</param>
/// <param name="hosts">All hosts; none while the list is older than what the cluster knows.</param>
/// <param name="ask">Collects the members' status reports.</param>
/// <param name="log">The log.</param>
public sealed class HookInstaller(
    string list, IReadOnlyList<IHook> hooks, Func<IEnumerable<MemberName>> hosts, Func<Task<SiteDto>> ask, ILogger log)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMinutes(1), Soon = TimeSpan.FromSeconds(1);
    private static readonly HookReport Nothing = new([], []);
    private string _loggedProblem = "";
    private bool _waitsForOthers;

    /// <summary>The hooks that this host installs by itself where they are missing or outdated.</summary>
    public Func<IEnumerable<HookSettings>> Wanted { get; init; } = () => [];

    /// <summary>Has another value when the list of managed VMs may have changed.</summary>
    public Func<long> ListVersion { get; init; } = () => 0;

    /// <summary>Checks the hooks whenever the list has changed, and once a minute, until cancelled.</summary>
    public Task RunAsync(CancellationToken stop)
    {
        var time = TimeProvider.System;
        var (version, changed, looked) = (0L, time.GetTimestamp(), time.GetTimestamp());
        return PeriodicLoop.RunAsync(Soon, time, () =>
        {
            var isNew = version != (version = ListVersion());
            if (isNew) changed = time.GetTimestamp();
            // The other hosts are installing theirs at the same moment.
            var isWaiting = _waitsForOthers && time.GetElapsedTime(changed) < Pause;
            if (!isNew && !isWaiting && time.GetElapsedTime(looked) < Pause) return Task.CompletedTask;
            looked = time.GetTimestamp();
            return LookAsync();
        }, stop);
    }

    /// <summary>See <see cref="HookDto.Due"/>.</summary>
    public bool IsDue(HookState hook)
    {
        if (hook.Obstacle is not null) return false;
        return hook.IsInstalled ? hook is { IsToFinish: true, IsOn: false } or { IsOn: true, Vms: 0 } : IsWanted(hook);
    }

    /// <summary>Installs and attaches the hooks that are due.</summary>
    public async Task LookAsync()
    {
        _waitsForOthers = false;
        List<HookReport> reports = [];
        foreach (var hook in hooks.Where(h => h.IsHere))
        {
            try
            {
                if (IsToInstall(hook)) reports.Add(Install(hook));
                reports.Add(await AttachAsync(hook));
                if (hosts().Any()) reports.Add(hook.Unblock());
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                reports.Add(new([], [e.Message]));
            }
        }

        foreach (var line in reports.SelectMany(report => report.Done)) HookLog.Done(log, line);
        Complain(string.Join("; ", reports.SelectMany(report => report.Trouble)));
    }

    /// <summary>With an empty list: gives all VMs of this host the hook settings that they had. Returns what could not be done.</summary>
    public IReadOnlyList<string> GiveBack()
    {
        try
        {
            var reports = hooks.Where(h => h.IsHere).Select(h => h.Finish(list)).ToList();
            foreach (var line in reports.SelectMany(report => report.Done)) HookLog.Done(log, line);
            return [.. reports.SelectMany(report => report.Trouble)];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [e.Message];
        }
    }

    private async Task<HookReport> AttachAsync(IHook hook)
    {
        if (!hook.Look(list).IsToFinish) return Nothing;
        if (await IsEverywhereAsync(hook)) return hook.Finish(list);
        _waitsForOthers = true;
        return Nothing;
    }

    /// <summary>There are no hosts in observe mode, in which no file of the hypervisor may change.</summary>
    private bool IsToInstall(IHook hook) =>
        hosts().Any() && hook.Look(list) is ({ IsInstalled: false } or { IsOutdated: true }) and var state && IsWanted(state);

    private bool IsWanted(HookState hook) => !hook.IsDeclined && Wanted().Any(wanted => wanted.Driver == hook.Driver);

    /// <summary>The report's other lines tell a person to install it on the other hosts, whose agents do that.</summary>
    private HookReport Install(IHook hook)
    {
        if (Wanted().FirstOrDefault(wanted => wanted.Driver == hook.Driver) is not { } settings) return Nothing;
        var report = hook.On(settings, [.. hosts().Select(host => host.Value)]);
        return report with { Done = [.. report.Done.Take(1)] };
    }

    /// <summary>Logs a problem once, and not at every check.</summary>
    private void Complain(string trouble)
    {
        if (trouble.Length > 0 && trouble != _loggedProblem) HookLog.Trouble(log, trouble);
        _loggedProblem = trouble;
    }

    private async Task<bool> IsEverywhereAsync(IHook hook)
    {
        // A host that is away cannot answer, and a new VM must not stay unguarded until it returns.
        if (hook.IsInUse()) return hosts().Any();
        var reports = (await ask()).Members.ToDictionary(m => m.Name, m => m.Word?.Hooks?.Of(hook.Driver));
        var all = hosts().ToList();
        return all.Count > 0 && all.TrueForAll(host => HasIt(reports.GetValueOrDefault(host.Value)));

        bool HasIt(HookDto? there) => there is { Installed: true } && hook.IsSameAs(there.Storage);
    }
}

internal static partial class HookLog
{
    [LoggerMessage(520, LogLevel.Information, "{What}")]
    public static partial void Done(ILogger log, string what);

    [LoggerMessage(521, LogLevel.Warning, "{What}")]
    public static partial void Trouble(ILogger log, string what);
}

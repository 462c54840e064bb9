using ActorHa.Ports.Api;
using VmState = ActorHa.Ports.Api.VmState;

namespace ActorHa.Dashboard.Pages;

/// <summary>The headline: what is happening to a host that was lost, or else what would happen if one died now.</summary>
/// <param name="Word">The answer in a few words.</param>
/// <param name="Sentence">Why.</param>
/// <param name="Tone">How good that is.</param>
internal sealed record OverviewHeadline(string Word, string Sentence, StatusTone Tone)
{
    /// <summary>The question above the headline.</summary>
    public string Question { get; init; } = "If a host died now, would everything come back?";

    /// <summary>The command to type next; null if there is none.</summary>
    public string? Command { get; init; }

    /// <summary>What the answer does not cover.</summary>
    public IReadOnlyList<string> Gaps { get; init; } = [];

    public static OverviewHeadline Of(DashboardSnapshot picture)
    {
        var status = picture.Status;
        if (status.Starting) return new("Starting", $"The agent of {status.Member} has not joined the others yet.", StatusTone.Warn);
        var outdated = $"{status.Member} has no quorum, so what it shows may be out of date. {status.RecoveryAdvice}".TrimEnd();
        if (!status.Quorate) return new("Unknown", outdated, StatusTone.Bad);
        if (status.Situation is not { } situation) return Forecast(picture);
        var tone = situation.AreGuestsDown ? StatusTone.Bad : StatusTone.Warn;
        return new(situation.Headline, situation.Detail, tone) { Question = "What is happening?", Command = situation.Command };
    }

    private static OverviewHeadline Forecast(DashboardSnapshot picture)
    {
        var (status, forecast) = (picture.Status, picture.Forecast);
        if (forecast.Hosts.Count == 0) return new("No", "No host has joined yet.", StatusTone.Bad);
        if (forecast.Observing) return Suspended("The cluster is in observe mode, and would do nothing.", "actorha protect");
        if (status.Stopped) return Suspended("The cluster is stopped: no VM starts.", "actorha cluster start");
        if (status.Maintenance.On) return Suspended("Maintenance is on: nothing fails over.", "actorha maintenance off");
        if (!forecast.Complete)
        {
            var worst = forecast.Hosts.MaxBy(host => host.Stranded)!;
            var why = worst.Obstacle is null ? "" : $": {worst.Obstacle}";
            return new("No", $"{PageText.Count(worst.Stranded, "VM")} would stay down if {worst.Host} died{why}.", StatusTone.Bad);
        }

        var down = status.Vms.Count(vm => vm is { Wanted: true, State: VmState.Waiting or VmState.Failed });
        if (down > 0) return new("No", $"{PageText.Count(down, "VM")} {(down == 1 ? "is" : "are")} down already.", StatusTone.Bad);
        var (word, gaps) = Coverage(picture);
        return new(word, Covered(status, forecast), gaps.Count == 0 ? StatusTone.Good : StatusTone.Warn) { Gaps = gaps };
    }

    private static OverviewHeadline Suspended(string why, string command) => new("No", why, StatusTone.Warn) { Command = command };

    /// <summary>A forecast has a caveat for a watchdog that is not reliable, and otherwise for a pulled cord.</summary>
    private static (string Word, List<string> Gaps) Coverage(DashboardSnapshot picture)
    {
        var doubtful = picture.Forecast.Hosts.Where(host => host.Caveat is not null).ToList();
        var gaps = doubtful.GroupBy(host => host.Caveat!.Replace($"confirm {host.Host}", "confirm", StringComparison.Ordinal))
            .Select(same => $"{string.Join(" or ", same.Select(host => host.Host))}: {same.Key}.").ToList();
        if (UnprotectedGuests.Of(picture.Status.Members) is [_, ..] unmanaged)
            gaps.Add($"Unmanaged guests would stay down: {UnprotectedGuests.List(unmanaged)}.");
        var withoutDevice = picture.Status.Members.Where(member => member.Protection?.Watchdog is { IsOnlyFence: true });
        if (withoutDevice.Any(member => doubtful.Exists(host => host.Host == member.Name))) return ("Only if the watchdog works", gaps);
        if (doubtful.Count > 0) return ("After a crash or a hang, yes", gaps);
        return (gaps.Count > 0 ? "Not everything" : "Yes", gaps);
    }

    private static string Covered(StatusDto status, ForecastDto forecast)
    {
        var vms = forecast.Hosts.SelectMany(host => host.Vms).ToList();
        if (vms.Max(vm => vm.Seconds) is not { } seconds) return "No running VM is meant to fail over.";
        var which = vms.Exists(vm => vm.Intended) || status.Members.Any(member => member.Unmanaged is [_, ..])
            ? "All protected VMs"
            : "All VMs";
        // One time would be wrong where the headline tells kinds of failures apart.
        var hasOneTime = forecast.PastFailovers > 0 && forecast.Hosts.All(host => host.Caveat is null);
        var when = hasOneTime ? $" in {seconds:0.0} s" : "";
        return $"{which} would be back{when}.";
    }
}

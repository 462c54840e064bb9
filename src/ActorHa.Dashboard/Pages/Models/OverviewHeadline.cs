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

    public static OverviewHeadline Of(DashboardSnapshot picture)
    {
        var status = picture.Status;
        var outdated = $"{status.Member} has no quorum, so what it shows may be out of date. {status.RecoveryAdvice}".TrimEnd();
        if (!status.Quorate) return new("Unknown", outdated, StatusTone.Bad);
        if (status.Situation is not { } situation) return Forecast(picture);
        var tone = situation.AreGuestsDown ? StatusTone.Bad : StatusTone.Warn;
        return new(situation.Headline, situation.Detail, tone) { Question = "What is happening?" };
    }

    private static OverviewHeadline Forecast(DashboardSnapshot picture)
    {
        var (status, forecast) = (picture.Status, picture.Forecast);
        if (forecast.Hosts.Count == 0) return new("No", "No host has joined yet.", StatusTone.Bad);
        if (forecast.Observing) return new("No", "The cluster is in observe mode, and would do nothing.", StatusTone.Warn);
        if (status.Stopped) return new("No", "The cluster is stopped: no VM starts.", StatusTone.Warn);
        if (status.Maintenance.On) return new("No", "Maintenance is on: nothing fails over.", StatusTone.Warn);
        if (!forecast.Complete)
        {
            var worst = forecast.Hosts.MaxBy(host => host.Stranded)!;
            return new("No", $"{PageText.Count(worst.Stranded, "VM")} would stay down if {worst.Host} died.", StatusTone.Bad);
        }

        var down = status.Vms.Count(vm => vm is { Wanted: true, State: VmState.Waiting or VmState.Failed });
        if (down > 0) return new("No", $"{PageText.Count(down, "VM")} {(down == 1 ? "is" : "are")} down already.", StatusTone.Bad);
        if (forecast.Hosts.FirstOrDefault(host => host.Caveat is not null) is { } doubtful)
            return new("Mostly", $"Not every failure of {doubtful.Host} is covered equally well: see below.", StatusTone.Warn);
        if (UnprotectedGuests.Of(status.Members) is [_, ..] unmanaged)
            return new("Not everything", $"Unmanaged guests would stay down: {UnprotectedGuests.List(unmanaged)}.", StatusTone.Warn);
        var vms = forecast.Hosts.SelectMany(host => host.Vms).ToList();
        if (vms.Max(vm => vm.Seconds) is not { } seconds) return new("Yes", "No running VM is meant to fail over.", StatusTone.Good);
        var which = vms.Exists(vm => vm.Intended) || status.Members.Any(member => member.Unmanaged is [_, ..])
            ? "All protected VMs"
            : "All VMs";
        var when = forecast.PastFailovers > 0 ? $" in {seconds:0.0} s" : "";
        return new("Yes", $"{which} would be back{when}.", StatusTone.Good);
    }
}

using ActorHa.Core;

namespace ActorHa.Ports.Api;

/// <summary>How good the news in a <see cref="StatusHeadline"/> is.</summary>
public enum HeadlineTone
{
    /// <summary>All is well.</summary>
    Good,

    /// <summary>Something is unusual, or not covered.</summary>
    Warning,

    /// <summary>A guest is down, or would stay down.</summary>
    Bad,
}

/// <summary>The first lines of the status and the dashboard: what is happening, or else what would happen if a host died now.</summary>
public sealed class StatusHeadline
{
    private const string IfHostDied = "If a host died now, would everything come back?";

    private StatusHeadline(string word, string sentence, HeadlineTone tone) => (Word, Sentence, Tone) = (word, sentence, tone);

    /// <summary>The question that it answers; null during an outage.</summary>
    public string? Question { get; private init; } = IfHostDied;

    /// <summary>The answer in a few words, without a full stop.</summary>
    public string Word { get; }

    /// <summary>Why, and whether waiting will help.</summary>
    public string Sentence { get; }

    /// <summary>How good that is.</summary>
    public HeadlineTone Tone { get; }

    /// <summary>The command to type next; null if there is none.</summary>
    public string? Command { get; private init; }

    /// <summary>What the answer does not cover.</summary>
    public IReadOnlyList<string> Gaps { get; private init; } = [];

    /// <summary>The headline, if the status alone decides it; null if it needs the forecast.</summary>
    public static StatusHeadline? Of(StatusDto status)
    {
        if (status.Starting) return new("Starting", $"The agent of {status.Member} has not joined the others yet.", HeadlineTone.Warning);
        if (status.Situation is { } situation) return Of(situation);

        // An agent whose decision loop has not run yet reports no situation.
        if (!status.Quorate) return WithoutQuorum(status);
        if (status.Observing)
            return Suspended("The cluster is in observe mode, and starts, stops and fences nothing until you run:", "actorha protect");
        if (status.Stopped) return Suspended("The cluster is stopped, and no VM starts until you run:", "actorha cluster start");
        if (!status.Maintenance.On) return null;
        var end = status.Maintenance.Until is { } until ? $"{until.UtcDateTime:yyyy-MM-dd HH:mm} UTC, or until " : "";
        return Suspended($"Maintenance is on, and nothing is started, stopped or fenced until {end}you run:", "actorha maintenance off");
    }

    /// <summary>The headline in any state.</summary>
    public static StatusHeadline Of(StatusDto status, ForecastDto forecast) => Of(status) ?? Forecast(status, forecast);

    private static StatusHeadline Of(SituationDto situation)
    {
        var isCutOff = SituationKinds.Named(situation.Kind) is SituationKind.Excluded or SituationKind.NoMajority;
        var tone = situation.AreGuestsDown || isCutOff ? HeadlineTone.Bad : HeadlineTone.Warning;
        return new(situation.Headline, situation.Detail, tone) { Question = null, Command = situation.Command };
    }

    private static StatusHeadline Forecast(StatusDto status, ForecastDto forecast)
    {
        if (forecast.Hosts.Count == 0) return new("No", "No host has joined yet.", HeadlineTone.Bad);
        if (!forecast.Complete)
        {
            var worst = forecast.Hosts.MaxBy(host => host.Stranded)!;
            var why = worst.Obstacle is null ? "" : $": {worst.Obstacle}";
            return new("No", $"{Vms(worst.Stranded)} would stay down if {worst.Host} died{why}.", HeadlineTone.Bad);
        }

        var (word, gaps) = Coverage(status, forecast);
        var sentence = Covered(status, forecast) + Stopped(status);
        return new(word, sentence, gaps.Count == 0 ? HeadlineTone.Good : HeadlineTone.Warning) { Gaps = gaps };
    }

    private static string Stopped(StatusDto status) =>
        status.Vms.Where(vm => vm.Condition == GuestCondition.Stopped).Select(vm => vm.Name).ToList() is [_, ..] stopped
            ? $" {GuestNames.With(stopped, "is", "are")} stopped on purpose."
            : "";

    private static StatusHeadline WithoutQuorum(StatusDto status) =>
        new("Unknown", $"{status.Member} has no quorum. {status.RecoveryAdvice}".TrimEnd(), HeadlineTone.Bad) { Question = null };

    private static string Vms(int count) => count == 1 ? "1 VM" : $"{count} VMs";

    private static StatusHeadline Suspended(string why, string command) => new("No", why, HeadlineTone.Warning) { Command = command };

    /// <summary>A forecast has a caveat for a watchdog that is not reliable, and otherwise for a pulled cord.</summary>
    private static (string Word, List<string> Gaps) Coverage(StatusDto status, ForecastDto forecast)
    {
        var doubtful = forecast.Hosts.Where(host => host.Caveat is not null).ToList();
        var gaps = doubtful.GroupBy(host => host.Caveat!.Replace($"confirm {host.Host}", "confirm", StringComparison.Ordinal))
            .Select(same => $"{string.Join(" or ", same.Select(host => host.Host))}: {same.Key}.").ToList();
        if (UnprotectedGuests.Of(status.Members) is [_, ..] unmanaged)
            gaps.Add($"Unmanaged guests would stay down: {UnprotectedGuests.List(unmanaged)}.");
        var withoutDevice = status.Members.Where(member => member.Protection?.Watchdog is { IsOnlyFence: true });
        if (withoutDevice.Any(member => doubtful.Exists(host => host.Host == member.Name))) return ("Only if the watchdog works", gaps);
        if (doubtful.Count > 0) return ("After a crash or a hang, yes", gaps);
        if (gaps.Count > 0) return ("Not everything", gaps);
        return status.WhyUnhealthy() is { } why ? ("Probably", [$"The site is not healthy: {why}."]) : ("Yes", gaps);
    }

    private static string Covered(StatusDto status, ForecastDto forecast)
    {
        var vms = forecast.Hosts.SelectMany(host => host.Vms).ToList();
        if (vms.Max(vm => vm.Seconds) is not { } seconds) return "No running VM is meant to fail over.";
        var hasOthers = vms.Exists(vm => vm.Intended)
            || status.Members.Any(member => member.Unmanaged is [_, ..])
            || status.Vms.Any(vm => vm.Condition == GuestCondition.Stopped);
        var which = hasOthers ? "All protected VMs" : "All VMs";
        // One time would be wrong where the headline tells kinds of failures apart.
        var hasOneTime = forecast.PastFailovers > 0 && forecast.Hosts.All(host => host.Caveat is null);
        var when = hasOneTime ? $" in {seconds:0.0} s" : "";
        var later = forecast.Hosts.Max(host => host.PulledCordSeconds) is { } cord ? $", and {cord} s later after a pulled cord" : "";
        List<string> needy = [.. vms.Where(vm => vm.UncheckedNeeds is not null).Select(vm => vm.Vm)];
        var needs = needy.Count == 0 ? "" : $" The forecast names needs of {UnprotectedGuests.List(needy)} that are not checked.";
        return $"{which} would be back{when}{later}.{needs}";
    }
}

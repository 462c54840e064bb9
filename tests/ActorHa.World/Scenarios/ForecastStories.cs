using ActorHa.Core;

namespace ActorHa.World;

/// <summary>The commands of stories that ask for a forecast, and later compare it with what has happened.</summary>
internal sealed class ForecastStories
{
    private (HostForecast Forecast, Instant At, Dictionary<VmName, TimeSpan> Times)? _last;

    /// <summary>Executes a command; false if it is about something else.</summary>
    public bool Do(WorldModel world, ScenarioLine w)
    {
        if (w[0] == "forecast") Ask(world, w.Member.Name);
        else if (w[0] == "expect" && w[1] == "forecast-held") w.Expect(HasHeld(world, new(w[2]), w.Seconds(3)));
        else return false;
        return true;
    }

    private void Ask(WorldModel world, MemberName host)
    {
        var forecast = SimForecast.Of(world, world.Admin, host);
        var times = new FailoverTimes(world.Journal.State.Config, []).Of(forecast);
        _last = (forecast, world.Time.Now, times);
        world.Say("forecast", $"if {host} is lost: {forecast.Obstacle ?? "no obstacle"}");
        foreach (var vm in forecast.Vms)
        {
            var outcome = vm.Target is { } target ? $"runs on {target} after {Math.Round(times[vm.Vm].TotalSeconds)} s" : "stays down";
            world.Say("forecast", vm.Reason.Length > 0 ? $"{vm.Vm} {outcome}: {vm.Reason}" : $"{vm.Vm} {outcome}");
        }
    }

    private bool HasHeld(WorldModel world, VmName vm, TimeSpan margin)
    {
        var (forecast, at, times) = _last ?? throw new StoryException("no forecast was asked for");
        if (forecast.Vms.FirstOrDefault(one => one.Vm == vm)?.Target is not { } target) return true;
        var starts = world.Starts.Where(start => start.Vm == vm && start.Host == target && start.At >= at);
        return starts.Any(start => start.At - at <= times[vm] + margin);
    }
}

using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Forecasting;

/// <summary>Turns the core's forecasts into the API's.</summary>
public static class ForecastMapper
{
    /// <summary>Extracts the forecast's inputs from the members' status reports. No host checks its own fence device.</summary>
    public static ForecastFacts Facts(ClusterState s, SiteDto? site, IReadOnlyCollection<MemberName> voters)
    {
        var hosts = (site?.Members ?? [])
            .Where(member => member.Word is not null && s.Config.Hosts.ContainsKey(new(member.Name)))
            .ToDictionary(member => member.Name, member => member.Word!);
        return new(voters) { FenceFault = FenceFault, Lacks = Lacks, UncheckedNeeds = Needs };

        string? Lacks(MemberName host, VmName vm) => hosts.GetValueOrDefault(host.Value)?.Lacks?.GetValueOrDefault(vm.Value);

        string? Needs(MemberName host, VmName vm) => hosts.GetValueOrDefault(host.Value)?.UncheckedNeeds?.GetValueOrDefault(vm.Value);

        string? FenceFault(MemberName host)
        {
            var checks = hosts.Values.SelectMany(word => word.Checks).Where(check => check.Host == host.Value).ToList();
            return checks.Exists(check => check.Ready) ? null : checks.FirstOrDefault()?.Detail;
        }
    }

    /// <summary>The longest that the other members' checks have waited for a host's fence device.</summary>
    public static TimeSpan DeviceCall(SiteDto? site, MemberName host) => TimeSpan.FromMilliseconds((site?.Members ?? [])
        .SelectMany(member => member.Word?.Checks ?? []).Where(check => check.Ready && check.Host == host.Value)
        .Max(check => check.RoundTripMs) ?? 0);

    /// <summary>The forecast for every host that is not off.</summary>
    public static ForecastDto Of(ClusterState s, View v, ForecastFacts facts, FailoverTimes times)
    {
        var hosts = s.Config.Hosts.Keys.Where(host => s.Host(host).IsLiving).Select(host => Forecast.Of(s, v, host, facts));
        return new(s.IsObserving, times.Count, [.. hosts.Select(host => Of(s, host, times.Of(host)))]);
    }

    /// <summary>One VM's outcome, without its time.</summary>
    internal static VmForecastDto Of(VmForecast vm) => new(vm.Vm.Value, vm.Target?.Value, null, vm.Reason, vm.IsIntended)
    {
        LossSeconds = (long?)vm.Loss?.TotalSeconds,
        Fix = vm.Fix,
        UncheckedNeeds = vm.UncheckedNeeds,
    };

    private static HostForecastDto Of(ClusterState s, HostForecast forecast, Dictionary<VmName, TimeSpan> times)
    {
        var vms = forecast.Vms.Select(vm => Of(vm) with
        {
            Seconds = times.TryGetValue(vm.Vm, out var time) ? Math.Round(time.TotalSeconds, 1) : null,
            Reason = SecretOptions.WithoutDiskLogins(Reason(forecast, vm)),
        });
        return new(forecast.Host.Value, forecast.Obstacle, times.Count > 0 ? Caveat(s, forecast) : null, [.. vms])
        {
            PulledCordSeconds = times.Count > 0 ? PulledCordSeconds(s, forecast) : null,
            Unprotected = [.. NewGuests.Unprotected(s, forecast.Host).Where(guest => guest.IsRunning).Select(guest => $"{guest}")],
        };
    }

    private static string Reason(HostForecast forecast, VmForecast vm)
    {
        if (vm.Target is null) return vm.Reason;
        var forWatchdog = forecast.WatchdogWait is { } wait ? $"waits {wait.TotalSeconds:0} s for the watchdog of {forecast.Host}" : "";
        var needs = vm.UncheckedNeeds is null ? "" : $"not checked: {vm.UncheckedNeeds}";
        return string.Join("; ", new[] { forWatchdog, vm.Reason, needs }.Where(part => part.Length > 0));
    }

    private static string? Caveat(ClusterState s, HostForecast forecast)
    {
        if (WatchdogProtection.IsAllOf(s.Config.Hosts[forecast.Host]))
            return WatchdogProtection.WhyNot(s, forecast.Host) is { } why ? $"it cannot be fenced reliably: {why}" : null;
        var needsPerson = ReliesOnBmcs(s, forecast) && PulledCordSeconds(s, forecast) is null;
        if (!needsPerson || s.Config.Accepts(Bmcs.Risk, forecast.Host.Value)) return null;
        var waits = $"after a pulled cord its BMC is silent too, and its VMs wait for actorha fence confirm {forecast.Host}";
        if (FenceLevels.FirstDisarmed(s, forecast.Host) is not { } level) return waits;
        return $"{waits}; {Arming.WhyDisarmed(s, forecast.Host, level)}";
    }

    private static bool ReliesOnBmcs(ClusterState s, HostForecast forecast) =>
        forecast.WatchdogWait is null && Bmcs.AreAllArmedOf(s, forecast.Host);

    private static int? PulledCordSeconds(ClusterState s, HostForecast forecast)
    {
        var host = forecast.Host;
        var isArmed = s.Host(host).Watchdog is not null || (s.IsObserving && s.Config.Hosts[host].Watchdog is not null);
        var hasProof = isArmed && WatchdogProtection.WhyNoProof(s, host) is null;
        return hasProof && ReliesOnBmcs(s, forecast) ? (int)Math.Round(WatchdogProtection.FailoverTime(s, host).TotalSeconds) : null;
    }
}

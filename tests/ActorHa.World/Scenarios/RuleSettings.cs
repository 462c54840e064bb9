using ActorHa.Core;

namespace ActorHa.World;

/// <summary>A story's settings for placement and order, each as <c>KEY=VM:VALUE</c>.</summary>
internal static class RuleSettings
{
    /// <summary>Applies one; false if it is none of these.</summary>
    public static bool Apply(Site.Builder site, string key, string setting, ScenarioLine words)
    {
        if (setting.Split(':') is not [var name, var value] || !site.Vms.TryGetValue(new(name), out var vm)) return false;
        var changed = key switch
        {
            "after" => vm with { After = vm.After.Add(new(value)) },
            "after-timeout" => vm with { AfterTimeout = TimeSpan.FromSeconds(words.Number(value)) },
            "with" => vm with { With = vm.With.Add(new(value)) },
            "apart-from" => vm with { ApartFrom = vm.ApartFrom.Add(new(value)) },
            "prefer-with" => vm with { PreferWith = vm.PreferWith.Add(new(value)) },
            "prefer-apart-from" => vm with { PreferApartFrom = vm.PreferApartFrom.Add(new(value)) },
            "failback" => vm with { Failback = true, FailbackAfter = TimeSpan.FromSeconds(words.Number(value)) },
            "failback-restart" => vm with { FailbackRestart = value == "yes" },
            "driver-of" => vm with { Driver = value },
            _ => null,
        };
        site.Vms[new(name)] = changed ?? vm;
        return changed is not null;
    }
}

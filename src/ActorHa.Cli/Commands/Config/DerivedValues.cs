using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Cli.Commands;

/// <summary>The values in force of those keys whose defaults follow from the site, for <c>config show</c>.</summary>
internal static class DerivedValues
{
    /// <summary>One comment for each such key that the text does not set.</summary>
    public static IEnumerable<string> Of(string text)
    {
        var document = HoconDocument.Parse(text, "configuration", HoconSources.None);
        if (ClusterConfigReader.Read(document).Config is not { } config) return [];
        var written = new WrittenKeys(document);
        return All(config).Where(each => !written.Has(each.Key)).Select(each => $"# by default: {each.Key} = {each.Value}");
    }

    private static IEnumerable<(string Key, string Value)> All(ClusterConfig config)
    {
        yield return ("timers.suspect-after", Units.Print(config.Timers.SuspectAfter));
        yield return ("timers.challenge", Units.Print(config.Timers.Challenge));
        yield return ("timers.agent-grace", Units.Print(config.Timers.AgentGrace));
        foreach (var (name, host) in config.Hosts)
        {
            if (host.Watchdog is not { } watchdog) continue;
            yield return ($"hosts.{name}.watchdog.feed-for", Units.Print(watchdog.FeedTime(config.Timers)));
            yield return ($"hosts.{name}.watchdog.takeover-within", Units.Print(watchdog.TakeoverWithin));
        }
        foreach (var (name, vm) in config.Vms)
        {
            yield return ($"vms.{name}.stop-grace", ConfigDiff.StopGraceOf(vm));
            if (vm.MaxDataLoss is not null) yield return ($"vms.{name}.wait-for-host", Units.Print(vm.WaitForHost));
        }
    }
}

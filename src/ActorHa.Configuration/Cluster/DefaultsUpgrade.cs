using ActorHa.Core;
using ActorHa.Hocon;

namespace ActorHa.Configuration;

/// <summary>A stored configuration of a release before 0.9.0, read again with today's defaults.</summary>
/// <param name="Read">The configuration that replaces it.</param>
/// <param name="Notes">Each value that was written into the text so that it stays, and what people are to do.</param>
public sealed record DefaultsUpgrade(ClusterConfigResult Read, IReadOnlyList<string> Notes)
{
    private const string WitnessFences = "policies.witness-fences", UnsentWrites = "policies.unsent-writes";

    /// <summary>The end of the comment under which 0.8.0 wrote <c>keep-if-room</c>. An operator's own value has none.</summary>
    private const string CommentOfInit = "of the lost writes.";

    /// <summary>Reads the text again. <see cref="Read"/> has errors only if this version cannot read it at all.</summary>
    /// <param name="text">The stored text.</param>
    /// <param name="stored">The configuration in force.</param>
    /// <param name="hostsReachDevices">Whether each fence device is known to answer a host that may have to use it.</param>
    public static DefaultsUpgrade Of(string text, ClusterConfig stored, bool hostsReachDevices)
    {
        var document = HoconDocument.Parse(text, "configuration", HoconSources.None);
        if (ClusterConfigReader.Read(document) is { Config: null } unreadable) return new(unreadable, []);

        var written = new WrittenKeys(document);
        List<string> notes = [];
        text = WithoutKeepIfRoomOfInit(text);
        foreach (var (key, value, why) in ValuesToKeep(stored, hostsReachDevices).Where(kept => !written.Has(kept.Key)))
        {
            text = ConfigEdits.SetKey(text, key, value);
            notes.Add($"{key} stays {value}, because {why}");
        }

        var read = ClusterConfigReader.Parse(text);
        if (read.Config is not { } config) return new(read, []);
        if (stored.Policies.WitnessFences && !config.Policies.WitnessFences && HasWitnessPasswords(stored))
            notes.Add("the witness no longer uses the fence passwords: change them, because it has had them");
        return new(read, notes);
    }

    /// <summary>A valid text without the <c>keep-if-room</c> that <c>init</c> wrote in 0.8.0, which its backups have too.</summary>
    public static string WithoutKeepIfRoomOfInit(string text)
    {
        var written = new WrittenKeys(HoconDocument.Parse(text, "configuration", HoconSources.None));
        return HasKeepIfRoomOfInit(text, written) ? ConfigEdits.SetKey(text, UnsentWrites, null) : text;
    }

    private static bool HasWitnessPasswords(ClusterConfig config) => !config.Witnesses.IsEmpty && !config.Devices.IsEmpty;

    private static bool HasKeepIfRoomOfInit(string text, WrittenKeys written)
    {
        if (written.Find(UnsentWrites) is not { Value: HoconScalar { Text: "keep-if-room" } } field) return false;
        var above = text.Split('\n').Take(field.KeyOrigin.Line - 1).Reverse().Select(line => line.Trim());
        var comment = above.TakeWhile(line => line.StartsWith('#')).Reverse().Select(line => line.TrimStart('#', ' '));
        return string.Join(' ', comment).EndsWith(CommentOfInit, StringComparison.Ordinal);
    }

    /// <summary>An accepted risk was an operator's word that the site keeps its value.</summary>
    private static IEnumerable<(string Key, string Value, string Why)> ValuesToKeep(ClusterConfig stored, bool hostsReachDevices)
    {
        if (!hostsReachDevices && HasWitnessPasswords(stored)) yield return (WitnessFences, "yes", "a fence device does not answer a host");
        foreach (var (risk, key, value) in ValuesOfRisks(stored).Where(each => stored.AcceptedRisks.Contains(each.Risk)))
            yield return (key, value, $"the risk {risk} is accepted");
    }

    private static IEnumerable<(string Risk, string Key, string Value)> ValuesOfRisks(ClusterConfig stored)
    {
        yield return (TimerKeys.ShortTimers, "timers.suspect-after", Units.Print(stored.Timers.SuspectAfter));
        yield return ("stay-off", "policies.power-on-after-fence", ConfigDiff.Word(stored.Policies.PowerOnAfterFence));
        foreach (var (name, host) in stored.Hosts)
            if (host.Watchdog is { } watchdog)
                yield return ("watchdog-times", $"hosts.{name}.watchdog.feed-for", Units.Print(watchdog.FeedTime(stored.Timers)));
        foreach (var (name, vm) in stored.Vms)
        {
            yield return ("short-stop-grace", $"vms.{name}.stop-grace", Units.Print(vm.StopGrace));
            if (vm.MaxDataLoss is not null) yield return (TimerKeys.ShortTimers, $"vms.{name}.wait-for-host", Units.Print(vm.WaitForHost));
        }
    }
}

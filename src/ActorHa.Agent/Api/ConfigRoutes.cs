using System.Globalization;
using ActorHa.Agent.History;
using ActorHa.Agent.Modules;
using ActorHa.Agent.Quorum;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Hocon;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Api;

/// <summary>Serves the effective configuration, earlier versions of it, and the guests' state for a backup.</summary>
public static class ConfigRoutes
{
    /// <summary>How many earlier configurations are searched. A file based on an older one is compared only with the current one.</summary>
    private const int MaxSearched = 100;

    /// <summary>Adds the routes.</summary>
    public static void Map(ApiServer server, ClusterReadModel readModel, HistoryQueryService history)
    {
        server.MapGet(ApiContract.ConfigEffective, _ => Task.FromResult(readModel.Now is { } now ? Effective(now.State) : null));
        server.MapGet(ApiContract.ConfigGuests, _ => Task.FromResult(readModel.Now is { } now ? BackupGuestMapper.Of(now.State) : null));
        server.MapGet(ApiContract.ConfigOrigin, query => BlockingWork.RunAsync(() =>
        {
            if (!long.TryParse(query["number"], CultureInfo.InvariantCulture, out var number)) return null;
            return Origin(readModel, history, new(number, $"{query["sha256"]}"), $"{query["place"]}");
        }));
    }

    /// <summary>See <see cref="ApiContract.ConfigEffective"/>.</summary>
    public static ConfigDto Effective(ClusterState s)
    {
        var text = s.ConfigText;
        foreach (var (vm, config) in s.Config.Vms.Where(vm => s.Vm(vm.Key).File is not null))
        {
            // QEMU's arguments are stored as a JSON array, which is a HOCON list too.
            var definition = config.Driver == "qemu" ? config.Definition : HoconPrinter.Quoted(config.Definition);
            text = ConfigEdits.SetVmKey(text, vm.Value, "definition", definition);
        }
        return new(s.ConfigNumber, s.ConfigSha256, text);
    }

    /// <summary>See <see cref="ApiContract.ConfigOrigin"/>; null = not known here.</summary>
    public static ConfigDto? Origin(ClusterReadModel readModel, HistoryQueryService history, ConfigVersionHeader mark, string place)
    {
        var query = new HistoryQuery(MaxSearched) { Kinds = [nameof(ConfigurationApplied)], NeedsTexts = true };
        var entries = history.Find(query).Entries.Where(found => !found.IsLost);
        var applied = readModel.Configurations()
            .Concat(entries.SelectMany(found => found.Entry.Events.OfType<ConfigurationApplied>()))
            .DistinctBy(c => c.Number)
            .OrderByDescending(c => c.Number);
        return Texts(readModel.Now?.State ?? ClusterState.Empty, applied)
            .FirstOrDefault(c => mark.IsInStepWith(c.Number, c.Sha256, c.Text, place));
    }

    /// <summary>The texts that can be found, newest first. Patches are undone one at a time, beginning with the current text.</summary>
    private static IEnumerable<ConfigDto> Texts(ClusterState s, IEnumerable<ConfigurationApplied> newestFirst)
    {
        var number = s.ConfigNumber;
        var text = s.ConfigText;
        foreach (var applied in newestFirst)
        {
            if (applied.Text.Length > 0) (number, text) = (applied.Number, applied.Text);
            if (applied.Number != number) continue;
            yield return new(number, applied.Sha256, text);
            if (applied.Patch is { } patch && TextPatch.Apply(text, patch.Undo) is { } previous) (number, text) = (number - 1, previous);
        }
    }
}

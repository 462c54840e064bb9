using System.Globalization;
using ActorHa.Agent.History;
using ActorHa.Agent.Modules;
using ActorHa.Agent.Quorum;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Hocon;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Api;

/// <summary>Other texts of the configuration than the one that was applied last.</summary>
public static class ConfigRoutes
{
    /// <summary>A file that is older than these is compared with the configuration in force alone.</summary>
    private const int MostSearched = 100;

    /// <summary>Adds the routes.</summary>
    public static void Map(ApiServer server, ClusterReadModel readModel, HistoryQueryService history)
    {
        server.Show(ApiContract.ConfigEffective, _ => Task.FromResult(readModel.Now is { } now ? Effective(now.State) : null));
        server.Show(ApiContract.ConfigOrigin, query => BlockingWork.RunAsync(() =>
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
    public static ConfigDto? Origin(ClusterReadModel readModel, HistoryQueryService history, ConfigMark mark, string place)
    {
        var entries = history.Find(new(MostSearched) { Kinds = [nameof(ConfigurationApplied)] }).Entries.Where(found => !found.IsLost);
        var archived = entries.SelectMany(found => found.Entry.Events.OfType<ConfigurationApplied>()).Where(c => c.Text.Length > 0);
        return archived.Concat(readModel.Configurations()).LastOrDefault(c => mark.IsInStepWith(c.Number, c.Sha256, c.Text, place))
            is { } origin
            ? new(origin.Number, origin.Sha256, origin.Text)
            : null;
    }
}

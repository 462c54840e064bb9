using System.Text.Json;
using System.Text.RegularExpressions;
using ActorHa.Cli.Commands;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Hocon;
using ActorHa.Ports.Api;
using ActorHa.Setup;
using ActorHa.Setup.Checks;
using ActorHa.Setup.Services;

namespace ActorHa.Cli.Doctor;

/// <summary>
/// The file of <c>actorha doctor --bundle</c>. Of the settings it has only what is listed as safe. The reports may quote other programs, so
/// this member's passwords and all masked values are removed from them too.
/// </summary>
internal static partial class SupportBundle
{
    /// <summary>A shorter masked value is likely to be a common word or number.</summary>
    private const int ShortestRemoved = 6;

    public static async Task WriteAsync(CommandContext call, string file, IReadOnlyList<FindingDto> findings, CheckedCluster? cluster)
    {
        var (files, mask) = (new SetupFiles(call.Terminal.Host), new ConfigMask());
        var settings = OwnSettings(files, mask);
        var reports = new Dictionary<string, string>
        {
            ["findings.json"] = JsonSerializer.Serialize(findings, DoctorJson.Default.IReadOnlyListFindingDto),
            ["system.txt"] = $"actorha {Readers.Today}\n{System.Runtime.InteropServices.RuntimeInformation.OSDescription}\n",
            ["services.log"] = MemberServices.Of(call.Terminal.Host).ReadLog(),
        };
        if (cluster is not null)
        {
            var history = await call.Agent.GetAsync<HistoryDto>($"{ApiContract.History}?limit=1000", call.Cancel);
            var config = await call.Agent.GetAsync<ConfigDto>(ApiContract.Config, call.Cancel);
            reports["status.json"] = JsonSerializer.Serialize(cluster.Status with { Site = cluster.Site }, DoctorJson.Default.StatusDto);
            reports["history.json"] = JsonSerializer.Serialize(history, DoctorJson.Default.HistoryDto);
            settings["cluster.conf"] = mask.Print(HoconDocument.Parse(config.Text, "configuration", HoconSources.None).Root);
        }

        var shown = string.Concat(settings.Values);
        var masked = mask.Masked.Where(value => value.Length >= ShortestRemoved && !shown.Contains(value, StringComparison.Ordinal));
        var secrets = Passwords(files).Concat(masked)
            .SelectMany(secret => new[] { secret, $"{JsonEncodedText.Encode(secret)}" })
            .Distinct()
            .OrderByDescending(secret => secret.Length)
            .ToList();
        var parts = reports.Concat(settings).Select(part => (part.Key, secrets.Aggregate(part.Value, Without)));
        await PrivateArchive.WriteAsync(file, parts, call.Cancel);
    }

    private static Dictionary<string, string> OwnSettings(SetupFiles files, ConfigMask mask)
    {
        Dictionary<string, string> parts = [];
        if (File.Exists(files.Member)) parts["actorha.conf"] = mask.Print(HoconDocument.Load(files.Member).Root);
        if (File.Exists(files.At("etcd.env"))) parts["etcd.env"] = OfEtcd(File.ReadAllText(files.At("etcd.env")));
        return parts;
    }

    private static string OfEtcd(string text) => string.Concat(SafeEtcdSetting().Matches(text).Select(line => $"{line.Value}\n"));

    private static IEnumerable<string> Passwords(SetupFiles files)
    {
        var settings = File.Exists(files.Member) ? MemberSettingsReader.Load(files.Member).Settings : null;
        return settings?.Secrets.Values.Select(secret => secret.RevealText()) ?? [];
    }

    private static string Without(string text, string secret) => text.Replace(secret, ConfigMask.Mask, StringComparison.Ordinal);

    [GeneratedRegex(@"^ETCD_(NAME|\w+_URLS|INITIAL_CLUSTER|INITIAL_CLUSTER_STATE)=\S*", RegexOptions.Multiline)]
    private static partial Regex SafeEtcdSetting();
}

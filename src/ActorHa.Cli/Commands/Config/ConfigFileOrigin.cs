using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Commands;

/// <summary>Detects whether applying a configuration file would undo changes made to the cluster since the file was exported.</summary>
/// <param name="Mark">The file's header, which names the configuration that it was copied from.</param>
/// <param name="Place">The file's location, as <c>member:path</c>.</param>
/// <param name="Undone">The file's changes to keys that were also changed in the cluster.</param>
/// <param name="Problem">A description of the problem that follows the words "the file".</param>
internal sealed record ConfigFileOrigin(ConfigVersionHeader Mark, string Place, IReadOnlyList<ConfigChange> Undone, string Problem)
{
    public static async Task<ConfigFileOrigin> OfAsync(
        CommandContext call, string file, ConfigVersionHeader mark, ConfigDto current, ClusterConfig inForce, ClusterConfig wanted)
    {
        var place = $"{(await call.Agent.GetAsync<StatusDto>(ApiContract.Status, call.Cancel)).Member}:{Path.GetFullPath(file)}";
        if (mark.IsInStepWith(current.Number, current.Sha256, current.Text, place)) return new(mark, place, [], "");
        var changes = ConfigDiff.Changes(inForce, wanted);
        if (await OriginAsync(call, mark, place) is not { } origin || ClusterConfigReader.Parse(origin.Text).Config is not { } before)
            return new(
                mark, place, changes, $"began as a configuration {mark.Number} that this member's history lacks, and may undo changes");
        var changedSince = ConfigDiff.Changes(before, inForce).Select(change => change.Key).ToHashSet();
        var undone = changes.Where(change => changedSince.Contains(change.Key)).ToList();
        return new(mark, place, undone, $"would undo changes that were made from elsewhere since configuration {origin.Number}");
    }

    /// <summary>
    /// Replaces the text's header with one that records the source file, so that the file is recognised when it is applied again. No
    /// cryptographic signature is involved.
    /// </summary>
    public string Sign(string text) => $"{Mark.AppliedFrom(Place)}\n{ConfigVersionHeader.Without(text)}";

    public int Refuse(CommandContext call, string file)
    {
        call.Terminal.Error.WriteLine(Terminal.Plain($"refused: {file} {Problem}:"));
        foreach (var change in Undone) call.Terminal.Error.WriteLine(Terminal.Plain($"  {change}"));
        call.Terminal.Error.WriteLine("Make your change with actorha config edit, or apply this file with --overwrite.");
        return ExitCodes.Refused;
    }

    private static async Task<ConfigDto?> OriginAsync(CommandContext call, ConfigVersionHeader mark, string place)
    {
        try
        {
            var query = $"?number={mark.Number}&sha256={mark.Sha256}&place={Uri.EscapeDataString(place)}";
            return await call.Agent.GetAsync<ConfigDto>(ApiContract.ConfigOrigin + query, call.Cancel);
        }
        catch (BadRequestException)
        {
            return null;
        }
    }
}

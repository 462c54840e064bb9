using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Import;

/// <summary>The line that tells the operator how the cluster has decided a command.</summary>
internal static class CommandResultText
{
    public static string Accepted(CommandResult result)
    {
        var entry = result.Index is { } index ? $" (#{index})" : "";
        return $"accepted{By(result)}{entry}: {PlainText.Of(result.Because)}";
    }

    public static string Refused(CommandResult result) => $"refused{By(result)}: {PlainText.Of(result.Because)}";

    private static string By(CommandResult result) => result.DecidedBy is { } other ? $" by {PlainText.Of(other)}" : "";
}

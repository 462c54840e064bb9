using System.Text.RegularExpressions;

namespace ActorHa.Agent.Watching;

/// <summary>An alarm's sentence changes with every figure and moment in it, and is the same alarm.</summary>
public static partial class AlarmIdentity
{
    /// <summary>What stays of a sentence while its alarm lasts. Names keep their digits: pve1 is not pve2.</summary>
    public static string Of(string because) => Figures().Replace(because, "#");

    [GeneratedRegex(@"(?<![\w.-])(\d{4}-\d\d-\d\d \d\d:\d\dZ|\d+(\.\d+)?(?![\w-]|\.\d))")]
    private static partial Regex Figures();
}

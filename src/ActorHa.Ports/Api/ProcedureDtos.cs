namespace ActorHa.Ports.Api;

/// <summary>Has the agent send a notification that an update, a self-test or a recovery has begun or ended.</summary>
/// <param name="Text">What has happened, in one sentence.</param>
/// <param name="HasFailed">The procedure needs a person.</param>
public sealed record ProcedureNoticeCommand(string Text, bool HasFailed);

/// <summary>Finds the updates and self-tests that have begun and not ended.</summary>
public static class UnfinishedProcedures
{
    /// <summary>While a procedure is unfinished, the machine on which it was typed has its NAME.json in this folder.</summary>
    public const string Folder = "/var/lib/actorha";

    private const string Check = "procedure";

    private static readonly (string Name, string Noun, string Command)[] All =
        [("update", "an update", "actorha cluster update"), ("selftest", "a self-test", "actorha selftest --clean-up")];

    /// <summary>The findings for this machine.</summary>
    public static IEnumerable<FindingDto> On(string member, string folder = Folder) =>
        from procedure in All
        where File.Exists(Path.Combine(folder, $"{procedure.Name}.json"))
        let fix = $"if it is no longer running, run {procedure.Command} on {member}"
        select new FindingDto(Check, member, IsSerious: false, $"{procedure.Noun} is unfinished", fix);

    /// <summary>Those findings in the members' reports.</summary>
    public static IEnumerable<FindingDto> Of(SiteDto? site) =>
        (site?.Members ?? []).SelectMany(member => member.Word?.Findings ?? []).Where(finding => finding.Check == Check);
}

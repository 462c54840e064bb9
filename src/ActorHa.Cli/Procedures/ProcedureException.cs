namespace ActorHa.Cli.Procedures;

/// <summary>An update or a self-test cannot go on. The message says what it has found.</summary>
internal sealed class ProcedureException(string message) : Exception(message)
{
    /// <summary>Whether an exception is a refusal or a failure of the site, and not a fault of this program.</summary>
    public static bool IsClusterFailure(Exception e) => e is ProcedureException or BadRequestException or NoAnswerException;
}

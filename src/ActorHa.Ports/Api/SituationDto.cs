namespace ActorHa.Ports.Api;

/// <summary>The sentences with which the status, the dashboard and a notification begin while a host is away.</summary>
/// <param name="Host">The affected host.</param>
/// <param name="Headline">A summary of what is down or back, without a full stop.</param>
/// <param name="Detail">Why, and whether waiting will help. It leads up to the command.</param>
/// <param name="Command">The command to type next; null if there is nothing to do but wait.</param>
/// <param name="AreGuestsDown">A guest that should run does not.</param>
public sealed record SituationDto(string Host, string Headline, string Detail, string? Command, bool AreGuestsDown)
{
    /// <summary>The headline, detail and command in one paragraph.</summary>
    public string Text => $"{Headline}. {Detail} {Command}".TrimEnd();
}

namespace ActorHa.Import;

/// <summary>How a change of the configuration has ended. The details have been printed.</summary>
internal enum ConfigChangeOutcome
{
    /// <summary>The change was applied, or there was nothing to change.</summary>
    Done,

    /// <summary>The change, or a part of it, was refused.</summary>
    Refused,

    NotConfirmed,
}

/// <summary>The requested change of the configuration is not valid. The message is written for the operator.</summary>
internal sealed class InvalidChangeException(string message) : Exception(message);

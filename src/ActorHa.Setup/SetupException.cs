namespace ActorHa.Setup;

/// <summary>A step of the set-up cannot be done. The message says why, and what to do.</summary>
public sealed class SetupException(string message, Exception? inner = null) : Exception(message, inner);

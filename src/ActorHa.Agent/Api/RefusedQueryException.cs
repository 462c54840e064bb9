namespace ActorHa.Agent.Api;

/// <summary>A query that is answered with an HTTP status and a reason.</summary>
public sealed class RefusedQueryException(int status, string reason) : Exception(reason)
{
    /// <summary>The HTTP status.</summary>
    public int Status { get; } = status;
}

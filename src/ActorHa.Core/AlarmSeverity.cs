namespace ActorHa.Core;

/// <summary>What an alarm means for the site, from the least to the most.</summary>
public enum AlarmSeverity
{
    /// <summary>It puts no guest at risk, and <c>doctor</c> lets an operator accept it.</summary>
    Warning,

    /// <summary>It needs an operator, but can harm neither a running guest nor the next failover.</summary>
    Harmless,

    /// <summary>It can harm a running guest or the next failover, so the site is unhealthy. This is the default.</summary>
    Unhealthy,

    /// <summary>The site is unhealthy and data may be at risk, so people are told at once.</summary>
    Urgent,
}

/// <summary>Gives a kind of alarm another severity than <see cref="AlarmSeverity.Unhealthy"/>.</summary>
[AttributeUsage(AttributeTargets.Field)]
internal sealed class SeverityAttribute(AlarmSeverity severity) : Attribute
{
    public AlarmSeverity Severity => severity;
}

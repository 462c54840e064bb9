using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent;

/// <summary>Turns a kind of alarm into what the API shows.</summary>
public static class AlarmKindExtensions
{
    /// <summary>An alarm of this kind.</summary>
    public static AlarmDto Raise(this AlarmKind kind, string because) => new(kind.Name(), because);
}

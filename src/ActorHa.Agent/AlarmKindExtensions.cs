using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent;

/// <summary>Turns a kind of alarm into what the API shows.</summary>
public static class AlarmKindExtensions
{
    /// <summary>An alarm of this kind. The subject tells it from other alarms of the kind, whatever the text says.</summary>
    public static AlarmDto Raise(this AlarmKind kind, string because, string subject) =>
        new(kind.Name(), because) { Subject = subject };
}

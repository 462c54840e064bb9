using System.Text.Json.Serialization;

namespace ActorHa.Core;

/// <summary>Whether a guest is down, and whether waiting will help.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<GuestCondition>))]
public enum GuestCondition
{
    /// <summary>It runs.</summary>
    [JsonStringEnumMemberName("runs")]
    Runs,

    /// <summary>It is stopped on purpose.</summary>
    [JsonStringEnumMemberName("stopped")]
    Stopped,

    /// <summary>It is down, and is coming back by itself.</summary>
    [JsonStringEnumMemberName("coming-back")]
    ComingBack,

    /// <summary>It is down, and waiting will not help or has taken too long.</summary>
    [JsonStringEnumMemberName("needs-person")]
    NeedsPerson,
}

/// <summary>What one member says of one guest. See <see cref="GuestAnswers"/>.</summary>
/// <param name="Vm">The guest.</param>
/// <param name="Condition">The answer.</param>
/// <param name="Because">Why it is down, as a sentence; empty if its state says all.</param>
public sealed record GuestAnswer(VmName Vm, GuestCondition Condition, string Because = "")
{
    /// <summary>Its host, if that does not respond and is not proven off.</summary>
    public MemberName? LostHost { get; init; }

    /// <summary>It may be running although this member cannot see that, so it only "may be down".</summary>
    public bool IsUncertain { get; init; }

    /// <summary>Whether it should run, and does not serve its users.</summary>
    public bool IsDown => Condition is GuestCondition.ComingBack or GuestCondition.NeedsPerson;

    /// <summary>Whether people are to be told.</summary>
    public bool NeedsPerson => Condition == GuestCondition.NeedsPerson;
}

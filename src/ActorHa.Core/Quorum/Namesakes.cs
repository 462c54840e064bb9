namespace ActorHa.Core;

/// <summary>The reserved names under which a machine with a duplicate name sends its quorum probes.</summary>
public static class Namesakes
{
    private const char Mark = '+';

    /// <summary>The reserved name for this member's name.</summary>
    public static MemberName Of(MemberName member) => new(member.Value + Mark);

    /// <summary>The member that a reserved name stands for; null for an ordinary name.</summary>
    public static MemberName? MemberOf(MemberName key) => key.Value.EndsWith(Mark) ? new(key.Value[..^1]) : null;
}

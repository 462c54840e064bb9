namespace ActorHa.Ports.Api;

/// <summary>The secrets that are being replaced.</summary>
/// <param name="Index">The newest entry that this member has read; 0 while it has no quorum.</param>
/// <param name="Rotation">The condition that a rotation waits for; null = there is none.</param>
/// <param name="Passwords">For each changed password, the members that lack it.</param>
public sealed record SecretsDto(long Index, string? Rotation, IReadOnlyDictionary<string, string[]> Passwords);

/// <summary>Has the CA and the heartbeat key replaced.</summary>
/// <param name="Revoked">A member whose present machine does not get the new ones; null = none.</param>
/// <param name="Operator">The operator who gives the command.</param>
public sealed record RotateSecretsCommand(string? Revoked, string Operator);

/// <summary>Has the other members fetch a password from this host's file.</summary>
/// <param name="Name">The password's name in <c>member.secrets</c>.</param>
/// <param name="Operator">The operator who gives the command.</param>
public sealed record ShareSecretCommand(string Name, string Operator);

/// <summary>Adds, changes or removes a user of the dashboard.</summary>
/// <param name="Name">The user.</param>
/// <param name="Role"><c>viewer</c>, <c>operator</c> or <c>metrics</c>; null removes the user.</param>
/// <param name="Hash">The password's hash.</param>
/// <param name="Operator">The operator who gives the command.</param>
public sealed record DashboardUserCommand(string Name, string? Role, string? Hash, string Operator);

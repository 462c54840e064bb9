namespace ActorHa.Core;

/// <summary>A command about secrets or users. It concerns no VM, and so is the same in every mode.</summary>
public closed record TrustCommand(string Operator) : Command(Operator);

/// <summary>Has the CA and the heartbeat key replaced, on all members but the present machine of <paramref name="Revoked"/>.</summary>
public sealed record RotateSecrets(MemberName? Revoked, string Operator) : TrustCommand(Operator);

/// <summary>This host has made the secrets for a requested rotation.</summary>
public sealed record BeginRotation(string Key) : TrustCommand("rotation");

/// <summary>This member has done a step of the rotation to this key.</summary>
public sealed record FinishRotationStep(string Key, RotationStep Step) : TrustCommand("rotation");

/// <summary>Has the other members fetch a password from this host.</summary>
public sealed record ShareSecret(string Name, string Operator) : TrustCommand(Operator);

/// <summary>This member has fetched the password of this entry.</summary>
public sealed record ConfirmSecret(long Change) : TrustCommand("rotation");

/// <summary>See <see cref="DashboardUserSet"/>.</summary>
public sealed record SetDashboardUser(string Name, DashboardUser? User, string Operator) : TrustCommand(Operator);

/// <summary>Decides the commands about secrets and users, and raises their alarms.</summary>
public static class TrustRules
{
    private const int MaxUsers = 100;
    private static readonly TimeSpan SlowAfter = TimeSpan.FromMinutes(2);

    /// <summary>What the rotation waits for; null if there is none.</summary>
    public static string? RotationWaits(ClusterState s) => s.Trust switch
    {
        { Rotation: { Waiting: [var next, ..] } r } => $"step {(int)r.Step + 1} of 3 waits for {next} to {Action(r.Step)}",
        { Requested: > 0 } => "a host is to make the new CA",
        _ => null,
    };

    internal static Decision Decide(ClusterState s, View v, TrustCommand command) => command switch
    {
        RotateSecrets or ShareSecret when !v.IsHost =>
            Decision.Refused($"secrets are changed on a host: run the command on {string.Join(" or ", s.Config.Hosts.Keys)}"),
        RotateSecrets c => Request(s, v, c),
        BeginRotation c when v.IsHost && s.Trust is { Requested: > 0, Rotation: null } && TrustState.Members(s).Contains(v.Self) =>
            Decision.Record("rotation", $"{v.Self} has made a new CA", new RotationBegan(v.Self, c.Key, TrustState.Members(s))),
        FinishRotationStep c when s.Trust?.Rotation is { Waiting: [var next, ..] } r && (next, r.Key, r.Step) == (v.Self, c.Key, c.Step) =>
            Decision.Record("rotation", $"{v.Self} has begun to {Action(c.Step)}", new RotationStepDone(v.Self, c.Step)),
        ShareSecret c => Decision.Record(
            "secrets set", $"{c.Operator} changes {c.Name} on all members", new SecretChanged(c.Name, v.Self, TrustState.Members(s))),
        ConfirmSecret c when s.Trust?.Changes.FirstOrDefault(one => one.Index == c.Change && one.Waiting.Contains(v.Self)) is { } change =>
            Decision.Record("secret", $"{v.Self} has followed the change of {change.Name}", new SecretReceived(v.Self, c.Change)),
        SetDashboardUser c => SetUser(s, c),
        _ => Decision.Refused("nothing waits for this"),
    };

    /// <summary>The rotation that a new configuration needs: it removes a member, or makes a witness of a host.</summary>
    internal static Event[] Revocation(ClusterState s, ApplyConfig c)
    {
        bool Stays(MemberName m) => c.Config.Hosts.ContainsKey(m) || (c.Config.Witnesses.Contains(m) && s.Config.Witnesses.Contains(m));
        if (s.Trust is null or { Key: null, Requested: 0, Rotation: null }) return [];
        var gone = s.Config.Hosts.Keys.Concat(s.Config.Witnesses).Where(m => !Stays(m)).ToList();
        return gone.Count == 0 ? [] : [new RotationRequested(c.Operator, [.. gone.Except(c.Config.Witnesses)])];
    }

    internal static Decision? Warn(ClusterState s, View v, Refusals no)
    {
        if (s.Trust is not { } trust) return null;
        if (trust.Rejected > 0)
            no.Alarm(
                AlarmKind.NotSigned,
                "journal",
                $"entry {trust.Rejected} was rejected, because no host has signed it: somebody may have a witness's files");
        if (RotationWaits(s) is { } waits && v.SinceLearned(trust.Rotation?.Index ?? trust.Requested) > SlowAfter)
            no.Alarm(AlarmKind.Certificate, "rotation", $"the old secrets still work, because the rotation is not finished: {waits}");
        foreach (var change in trust.Changes)
            if (v.SinceLearned(change.Index) > SlowAfter)
                no.Alarm(
                    AlarmKind.Certificate,
                    change.Name,
                    $"{string.Join(", ", change.Waiting)} has not fetched the new {change.Name} from {change.Host} yet");
        return null;
    }

    private static Decision Request(ClusterState s, View v, RotateSecrets c)
    {
        if (c.Revoked is not { } member || s.Trust?.Revoked.Contains(member) == true)
            return RotationWaits(s) is null
                ? Decision.Record("secrets rotate", $"{c.Operator} has the secrets replaced", new RotationRequested(c.Operator, []))
                : Decision.Already("a rotation is under way");
        if (member == v.Self) return Decision.Refused($"{member} cannot revoke itself");

        // A rotation that was under way at a recovery must not wait for any of the lost members.
        var requested = new RotationRequested(c.Operator, [.. LostMembers.Of(s).Prepend(member).Distinct()]);
        return Decision.Record("revoke", $"{c.Operator} revokes the secrets of {member}", requested);
    }

    private static Decision SetUser(ClusterState s, SetDashboardUser c)
    {
        var exists = s.Users.Any(user => user.Name == c.Name);
        if (!exists && c.User is null) return Decision.Refused($"there is no user {c.Name}");
        if (!exists && s.Users.Length >= MaxUsers) return Decision.Refused($"there are {MaxUsers} users already: remove one first");
        var what = c.User is { } user
            ? $"sets the dashboard user {c.Name} ({user.Role.ToString().ToLowerInvariant()})"
            : $"removes the dashboard user {c.Name}";
        return Decision.Record("dashboard user", $"{c.Operator} {what}", new DashboardUserSet(c.Name, c.User));
    }

    private static string Action(RotationStep step) => step switch
    {
        RotationStep.Accept => "accept the new secrets",
        RotationStep.Use => "use the new secrets",
        _ => "refuse the old secrets",
    };
}

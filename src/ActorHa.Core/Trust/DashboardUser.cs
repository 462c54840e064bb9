namespace ActorHa.Core;

/// <summary>What somebody may do in the dashboard. Each role includes those before it.</summary>
public enum DashboardRole
{
    /// <summary>Read <c>/metrics</c>.</summary>
    Metrics,

    /// <summary>Read every page.</summary>
    Viewer,

    /// <summary>Use the buttons.</summary>
    Operator,
}

/// <summary>A user of the dashboard on all members.</summary>
/// <param name="Name">In lower case.</param>
/// <param name="Role">What the user may do.</param>
/// <param name="Hash">Of the password or token.</param>
public sealed record DashboardUser(string Name, DashboardRole Role, string Hash)
{
    /// <summary>The user whose password is the token for <c>/metrics</c>.</summary>
    public const string Prometheus = "prometheus";
}

/// <summary>A user is added or changed, or removed if <paramref name="User"/> is null.</summary>
[Since("0.4.0")]
public sealed record DashboardUserSet(string Name, DashboardUser? User) : Event
{
    /// <inheritdoc/>
    public override ClusterState Apply(ClusterState s, long index)
    {
        var others = s.Users.RemoveAll(user => user.Name == Name);
        return s with { Users = User is null ? others : others.Add(User) };
    }
}

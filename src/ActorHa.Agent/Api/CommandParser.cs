using System.Text.Json;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Api;

/// <summary>Turns the body of an API request into a command, for this member's socket and for commands that others forward.</summary>
public sealed class CommandParser
{
    /// <summary>Every field is required: one that is left out would be recorded in the journal as empty.</summary>
    internal static readonly JsonSerializerOptions Strict = new(ApiContract.Json)
    {
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    /// <summary>The same limit as <c>actorha maintenance on --for</c> has.</summary>
    private const long Century = 36_525L * 24 * 3600;

    private readonly Dictionary<string, (Type Body, Func<object, Command> Convert)> _routes = [];

    /// <summary>Creates the parser for a member of this cluster.</summary>
    /// <param name="cluster">The cluster's name.</param>
    /// <param name="state">Has the configuration in force, whose secrets may stay.</param>
    public CommandParser(string cluster, Func<ClusterState?>? state = null)
    {
        Add<ApplyConfigCommand>(ApiContract.ConfigApply, c => ConfigCommand(cluster, c, state?.Invoke()?.ConfigText));
        Add<VmCommand>(ApiContract.Vm, c => c.Action switch
        {
            VmAction.Start => new WantVm(new(c.Vm), true, c.Operator),
            VmAction.Stop => new WantVm(new(c.Vm), false, c.Operator) { Force = c.Force },
            VmAction.CancelMove => new CancelMove(new(c.Vm), c.Operator),
            _ => new MoveVm(new(c.Vm), c.Target is { } t ? new MemberName(t) : null, c.Operator)
            {
                Mode = c.Live switch { true => MoveMode.Live, false => MoveMode.Offline, null => MoveMode.PreferLive },
                Force = c.Force,
            },
        });
        Add<UseCopyCommand>(ApiContract.UseCopy, c => new UseCopy(new(c.Vm), new(c.Host), c.Operator));
        Add<DiscardCopyCommand>(ApiContract.DiscardCopy, c => new DiscardCopy(new(c.Vm), c.Copy, c.Operator));
        Add<PauseChecksCommand>(ApiContract.PauseChecks, c => new PauseChecks(new(c.Vm), LengthOf(c.ForSeconds), c.Operator));
        Add<MaintenanceCommand>(ApiContract.Maintenance, c => new SetMaintenance(c.On, LengthOf(c.ForSeconds), c.Operator));
        Add<ClusterStopCommand>(ApiContract.ClusterStop, c => new StopCluster(c.Operator) { Hold = c.Hold, For = LengthOf(c.ForSeconds) });
        Add<ModeCommand>(ApiContract.ClusterStart, c => new StartCluster(c.Operator));
        Add<PowerCommand>(ApiContract.Power, c => new PowerHost(new(c.Host), c.Action == PowerAction.On, c.Force, c.Operator));
        Add<FenceConfirmCommand>(ApiContract.FenceConfirm, c => new ConfirmFence(new(c.Host), c.TypedName, c.Operator));
        Add<FenceDrillCommand>(ApiContract.FenceDrill, c => new DrillHost(new(c.Host), c.Operator) { Force = c.Force });
        Add<FenceDrillCommand>(ApiContract.WatchdogDrill, c => new DrillWatchdog(new(c.Host), c.Operator) { Force = c.Force });
        Add<HostReleaseCommand>(ApiContract.HostRelease, c => new ReleaseHost(new(c.Host), c.Operator));
        Add<StandbyCommand>(ApiContract.Standby, c => new SetStandby(new(c.Host), c.On, c.Operator) { Force = c.Force, IsLive = c.Live });
        Add<ModeCommand>(ApiContract.Unprotect, c => new Unprotect(c.Operator));
        Add<RotateSecretsCommand>(ApiContract.RotateSecrets, c => new RotateSecrets(c.Revoked is { } name ? new(name) : null, c.Operator));
        Add<ShareSecretCommand>(ApiContract.ShareSecret, c => new ShareSecret(c.Name, c.Operator));
        Add<DashboardUserCommand>(ApiContract.DashboardUsers, c => new SetDashboardUser(c.Name, UserOf(c), c.Operator));
        Add<JournalAcceptCommand>(ApiContract.JournalAccept, c => new AcceptJournal(c.TypedName, c.Operator));
    }

    /// <summary>The paths that take a command, each with the type of its body.</summary>
    public IEnumerable<(string Path, Type Body)> Routes => _routes.Select(route => (route.Key, route.Value.Body));

    /// <summary>Parses a command that another member has forwarded.</summary>
    /// <exception cref="FormatException">The command is not valid; the message says why.</exception>
    public Command Parse(string path, string json)
    {
        try
        {
            if (!_routes.TryGetValue(path, out var route)) throw new BadCommandException($"there is no {path}");
            return Convert(path, JsonSerializer.Deserialize(json, route.Body, Strict) ?? throw new BadCommandException("an empty request"));
        }
        catch (Exception e) when (e is JsonException or BadCommandException)
        {
            throw new FormatException(e.Message, e);
        }
    }

    /// <summary>Converts the deserialized body of a request to one of <see cref="Routes"/>.</summary>
    internal Command Convert(string path, object body) =>
        _routes[path].Convert(body) is var command && !string.IsNullOrWhiteSpace(command.Operator)
            ? command
            : throw new BadCommandException("operator: found nothing, expected the name of the operator");

    private void Add<TBody>(string path, Func<TBody, Command> convert) => _routes[path] = (typeof(TBody), body => convert((TBody)body));

    private static TimeSpan? LengthOf(long? seconds) => seconds switch
    {
        null => null,
        >= 1 and <= Century => TimeSpan.FromSeconds(seconds.Value),
        _ => throw new BadCommandException($"forSeconds: found {seconds}, expected 1 to {Century}"),
    };

    private static DashboardUser? UserOf(DashboardUserCommand c)
    {
        if (c.Name.Length is 0 or > 64 || !c.Name.All(ch => ch is (>= 'a' and <= 'z') or (>= '0' and <= '9') or '.' or '-' or '_'))
            throw new BadCommandException("a user's name has up to 64 letters from a to z, digits, dots, hyphens or underscores");
        if (c.Role is null) return null;
        if (!Enum.TryParse<DashboardRole>(c.Role, ignoreCase: true, out var role) || !Enum.IsDefined(role))
            throw new BadCommandException($"role: found {c.Role}, expected viewer, operator or metrics");
        if (role == DashboardRole.Metrics != (c.Name == DashboardUser.Prometheus))
            throw new BadCommandException($"the name {DashboardUser.Prometheus} is that of the token: see actorha dashboard token");
        return new(c.Name, role, $"{PasswordHash.Parse(c.Hash ?? "") ?? throw new BadCommandException("hash: this is no password hash")}");
    }

    private static ApplyConfig ConfigCommand(string cluster, ApplyConfigCommand c, string? inForce)
    {
        var read = ClusterConfigReader.Parse(c.Text);
        // A cluster cannot be renamed.
        if (read.Config?.Name is { } name && name != cluster)
            throw new BadCommandException($"cluster.name: found {name}, expected {cluster}, the cluster of this member (member.cluster)");
        // An older version may have accepted a configuration with such faults, but a new configuration must not have them.
        var faults = read.Doubts.FaultsOfChange(inForce);
        if (read.Config is not { } config || faults.Count > 0) throw new BadCommandException(string.Join("\n", read.Errors.Concat(faults)));
        var hash = JournalCodec.Hash(System.Text.Encoding.UTF8.GetBytes(read.Text));
        return new ApplyConfig(read.Text, hash, config, c.ExpectedNumber, c.Operator)
        {
            NewKeys = read.NewKeys,
            AllowOldDisks = Vms(c.AllowOldDisks),
            Release = Vms(c.Release),
            KeepStopped = Vms(c.KeepStopped),
            FromBackup = [.. (c.SavedGuests ?? []).Select(BackupGuestMapper.Restore)],
        };

        static List<VmName> Vms(IReadOnlyList<string>? names) => [.. (names ?? []).Select(vm => new VmName(vm ?? ""))];
    }
}

internal sealed class BadCommandException(string message) : Exception(message);

using System.Net;
using ActorHa.Cli.Commands;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports.Api;
using ActorHa.Setup;
using ActorHa.Setup.Joining;
using ActorHa.Setup.Services;

namespace ActorHa.Cli.Setup;

/// <summary>The options of <c>actorha member add</c> for a member that is not in the configuration yet.</summary>
internal sealed record NewMember(bool IsWitness, string? Memory, string? Plug);

/// <summary><c>actorha member add</c>, <c>replace</c> and <c>remove</c>. Each can be repeated after an interruption.</summary>
internal sealed class MemberChanges(CommandContext call, SetupMachine machine)
{
    internal const string InstalledByHand =
        "this member was installed by hand: first run actorha init --adopt --ca-key FILE on every member";

    private const string PackagedAgent = "ExecStart=/usr/lib/actorha/";

    private readonly SetupFiles _files = machine.Files;
    private readonly SecretCommands _secrets = new(call, machine);
    private readonly MachineDeparture _departure = new(call, machine);

    /// <summary>
    /// Whether a removed member's secrets are revoked. That needs a CA key that only hosts have, or a rotation to such a key.
    /// </summary>
    private bool Revokes => _files.IsHostsOnly || File.Exists(_files.NextSecrets);

    /// <summary>Whether the package may be removed. A member's file is put aside when it has left.</summary>
    public int CanUninstall()
    {
        if (!File.Exists(_files.Member)) return ExitCodes.Ok;
        // A member that was installed by hand, and never adopted, does not use the package.
        var unit = call.Terminal.Host.At($"/etc/systemd/system/{MemberServices.Agent}.service");
        if (File.Exists(unit) && !File.ReadLines(unit).Any(line => line.StartsWith(PackagedAgent, StringComparison.Ordinal)))
            return ExitCodes.Ok;
        var name = MemberSettingsReader.Load(_files.Member).Settings?.Name.Value ?? "NAME";
        throw new SetupException(
            $"this machine is still a member: run actorha member remove {name} here, with --force if the other members are lost. "
            + "To uninstall everywhere, first run actorha unprotect");
    }

    public async Task<int> AddAsync(string name, string? address, NewMember wanted)
    {
        using var held = machine.Lock();
        var settings = Issuer();
        await machine.WaitForAgentAsync();
        if (Revokes) await _secrets.AwaitRotationAsync();
        var member = AddressOf(settings, name, address);
        using var etcd = EtcdAdmin.Of(settings);
        if ((await etcd.ListAsync(call.Cancel)).Any(m => !m.IsLearner && m.Name == name))
            throw new SetupException($"{name} is a member already: if its machine is gone, run actorha member replace {name}");
        var (current, config) = await ConfigAsync();
        var isWitness = config.Witnesses.Contains(new(name));
        if (!isWitness && !config.Hosts.ContainsKey(new(name)))
        {
            isWitness = wanted.IsWitness;
            await ApplyAsync(current, isWitness ? ConfigEdits.AddWitness(current.Text, name) : WithHost(current, config, name, wanted));
        }

        machine.Print(await machine.IssueTokenAsync(settings, member, isWitness), mayHaveContainer: true);
        return ExitCodes.Ok;
    }

    public async Task<int> ReplaceAsync(string name, string? address, bool yes)
    {
        using var held = machine.Lock();
        var settings = Issuer();
        await machine.WaitForAgentAsync();
        if (name == settings.Name.Value) throw new SetupException($"{name} is this machine: run the command on another member");
        var (_, config) = await ConfigAsync();
        var isWitness = config.Witnesses.Contains(new(name));
        if (!isWitness && !config.Hosts.ContainsKey(new(name))) throw new SetupException($"there is no member {name}");
        var member = AddressOf(settings, name, address);
        using var etcd = EtcdAdmin.Of(settings);
        var members = await etcd.ListAsync(call.Cancel);
        await CheckAsync(name, etcd, members, mayKeepVms: _ => false);
        var lostWitnesses = config.Witnesses.Where(witness => !isWitness && members.All(voter => voter.Name != witness.Value));
        foreach (var witness in lostWitnesses)
            machine.Print($"Keep the old machine of {name} off until that of {witness} has joined again, or is wiped.");
        var status = await call.Agent.GetAsync<StatusDto>(ApiContract.Status, call.Cancel);
        foreach (var line in ProxmoxReplacement.OnlyCopies(status, name)) machine.Print(line);
        if (!yes && !call.Terminal.Confirm($"Take the vote of {name} away, so that a new machine can join in its place?"))
            return ExitCodes.Bad;
        await RemoveVoteAsync(etcd, name);
        await RevokeAsync(name, isRequested: false);
        if (machine.IsProxmox)
            foreach (var line in ProxmoxReplacement.Steps(call.Terminal.Host, MemberAddress.AllOf(settings)[0], member, isWitness))
                machine.Print(line);
        machine.Print(await machine.IssueTokenAsync(settings, member, isWitness), mayHaveContainer: true);
        return ExitCodes.Ok;
    }

    public async Task<int> RemoveAsync(string name, bool yes)
    {
        using var held = machine.Lock();
        var settings = machine.Settings();
        var isSelf = name == settings.Name.Value;
        using var etcd = EtcdAdmin.Of(settings);
        if (isSelf && (File.Exists(_files.Founding) || File.Exists(_files.Leaving))) return _departure.Leave(settings);
        if (!isSelf) RequireHost(settings);

        // The cluster was recovered without this machine. Its own etcd may still belong to the old majority, and is not asked.
        if (isSelf && MachineDeparture.IsExcluded(settings)) return await _departure.LeaveExcludedAsync(settings);
        var members = await ListUnlessRevokedAsync(etcd, isSelf);
        var voter = members?.FirstOrDefault(m => !m.IsLearner && m.Name == name);
        if (members is null || (isSelf && (voter is null ? File.Exists(_files.Joining) : IsOnAnotherMachine(voter))))
        {
            // The member's join was never finished, or it has been replaced or removed.
            return await _departure.LeaveExcludedAsync(settings);
        }

        await machine.WaitForAgentAsync();
        var (current, config) = await ConfigAsync();
        var isConfigured = config.Witnesses.Contains(new(name)) || config.Hosts.ContainsKey(new(name));
        if (!isSelf && !isConfigured && voter is null) throw new SetupException($"there is no member {name}");
        var text = ConfigEdits.Remove(current.Text, name);
        var invalid = ConfigEdits.WhyInvalid(text, current.Text);
        // A witness without the CA's key cannot remove itself, so a host may remove it while it runs.
        var mayRun = Revokes && !config.Hosts.ContainsKey(new(name));
        var status = await CheckAsync(
            name, etcd, members, now => MembershipChecks.MayKeepVms(name, now, staysConfigured: invalid is not null), mayRun);
        if (isSelf) await _departure.CheckAsync();
        // A cluster that only observes may be taken apart. actorha protect refuses while members are missing.
        if (invalid is not null && !status.Observing)
            throw new SetupException(
                $"the cluster cannot protect its VMs without {name} ({invalid}): add another member first, or run actorha unprotect");
        if (MembershipChecks.Unmanaged(name, status) is { } guests) machine.Print(guests);
        if (!yes && !call.Terminal.Confirm($"Remove {name} from {settings.Cluster}?")) return ExitCodes.Bad;
        // Before anything changes in etcd: the journal checks once more, and atomically, that no VM may run there, and may refuse.
        if (isConfigured && invalid is null) await ApplyAsync(current, text);
        new JoinTokenStore(_files, call.Terminal.Clock).Revoke(name);
        if (members.Any(m => !m.IsLearner && m.Name != name)) await RemoveVoteAsync(etcd, name);
        if (isSelf) return _departure.Leave(settings);
        machine.Print($"{name} is no longer a member. If you still have its machine, run actorha member remove {name} there.");
        await RevokeAsync(name, isRequested: !isConfigured || invalid is null);
        return ExitCodes.Ok;
    }

    /// <summary>
    /// Replaces a former member's secrets. Applying a configuration without the member has requested the rotation already.
    /// </summary>
    private async Task RevokeAsync(string name, bool isRequested)
    {
        if (!Revokes)
        {
            machine.Print($"The old certificate and keys of {name} still work. Once all members are there, run actorha secrets rotate.");
            return;
        }

        machine.Print($"Replacing the secrets that {name} had.");
        await (isRequested ? _secrets.AwaitRotationAsync() : _secrets.RotateWithoutAsync(name));
        machine.Print("Its certificate and keys no longer work. If it is in other hands, also change the passwords: actorha secrets set");
    }

    /// <summary>Null if this machine removes itself, and the others have a new CA.</summary>
    private async Task<IReadOnlyList<EtcdMember>?> ListUnlessRevokedAsync(EtcdAdmin etcd, bool isSelf)
    {
        try
        {
            return await etcd.ListAsync(call.Cancel);
        }
        catch (SetupException) when (isSelf && etcd.HasMetOtherAuthority)
        {
            return null;
        }
        catch (SetupException e) when (isSelf)
        {
            throw new SetupException($"{e.Message}\nif the other members are lost or out of reach for good, add --force", e);
        }
    }

    private void RequireHost(MemberSettings settings)
    {
        if (settings.Role != MemberRole.Host && Revokes) throw new SetupException("members are changed on a host: run the command there");
    }

    private static bool IsOnAnotherMachine(EtcdMember member) =>
        IPAddress.TryParse(new Uri(member.PeerUrl).Host, out var address) && !SetupMachine.Addresses.Contains(address);

    private MemberSettings Issuer()
    {
        var settings = machine.Settings();
        RequireHost(settings);
        return File.Exists(_files.AuthorityKey) && File.Exists(_files.Peers) ? settings : throw new SetupException(InstalledByHand);
    }

    private static MemberAddress AddressOf(MemberSettings settings, string name, string? address)
    {
        if (InitAnswers.WhyNoName(name) is { } form) throw new BadRequestException(Terminal.Plain($"NAME: found {name}, expected {form}"));
        var known = MemberAddress.AllOf(settings);
        var network = LocalNetwork.OfThisMachine();
        address ??= (known.FirstOrDefault(m => m.Name == name)?.Address ?? network.AddressOf(name))?.ToString()
            ?? throw new BadRequestException($"the address of {name} is not known here: give it after the name");
        if (network.WhyNoAddress(address) is { } why) throw new BadRequestException(Terminal.Plain($"found {address}, expected {why}"));
        var member = MemberAddress.At(name, network.AddressOf(address)!);
        return known.FirstOrDefault(m => m.Name != name && m.Address.Equals(member.Address)) is { } other
            ? throw new SetupException($"{other.Name} has the address {address} already")
            : member;
    }

    private static string WithHost(ConfigDto current, ClusterConfig config, string name, NewMember wanted)
    {
        if (wanted.Memory is not { } memory) throw new BadRequestException("a new host needs --memory, a new witness --witness");
        if (wanted.Plug is not null && config.Devices.Count != 1)
            throw new SetupException($"--plug needs a cluster with one fence device: add {name} to the configuration, and repeat this");
        return ConfigEdits.AddHost(current.Text, name, memory, config.Devices.Keys.FirstOrDefault(), wanted.Plug);
    }

    private async Task<(ConfigDto Current, ClusterConfig Config)> ConfigAsync()
    {
        var current = await call.Agent.GetAsync<ConfigDto>(ApiContract.Config, call.Cancel);
        if (current.Number == 0) throw new SetupException("the cluster has no configuration yet: finish actorha init");
        return (current, ClusterConfigReader.Parse(current.Text).Whole());
    }

    private async Task ApplyAsync(ConfigDto current, string text)
    {
        if (ConfigEdits.WhyInvalid(text, current.Text) is { } why) throw new SetupException($"the configuration would be refused: {why}");
        var command = new ApplyConfigCommand(text, current.Number, call.Terminal.Operator);
        var result = await call.Agent.PostAsync(ApiContract.ConfigApply, command, call.Cancel);
        if (!result.Accepted) throw new SetupException(result.Because);
        machine.Print($"Applied configuration {current.Number + 1}. Make the same change in your own file: see actorha config show.");
    }

    private async Task<StatusDto> CheckAsync(
        string name, EtcdAdmin etcd, IReadOnlyList<EtcdMember> members, Func<StatusDto, bool> mayKeepVms, bool mayRun = false)
    {
        var status = await call.Agent.GetAsync<StatusDto>(ApiContract.Status, call.Cancel);
        if (!status.Quorate) throw new SetupException($"this member is not quorate: {status.QuorateDetail}");
        var voters = await Task.WhenAll(
            members.Where(m => !m.IsLearner).Select(async m => KeyValuePair.Create(m.Name, await etcd.IsHealthyAsync(m, call.Cancel))));
        var needed = mayRun ? [] : MembershipChecks.WhyStillNeeded(name, status, mayKeepVms(status));
        SetupMachine.Refuse([.. needed, .. MembershipChecks.WhyNoMajority(name, voters.ToDictionary())]);
        return status;
    }

    /// <summary>etcd refuses for a few seconds after another change, and a member that removes itself may not get to answer.</summary>
    private Task<bool> RemoveVoteAsync(EtcdAdmin etcd, string name) => machine.RetryAsync($"etcd does not remove {name}", async () =>
    {
        if ((await etcd.ListAsync(call.Cancel)).FirstOrDefault(m => m.Name == name) is { } member)
            await etcd.RemoveAsync(member, call.Cancel);
        return true;
    });
}

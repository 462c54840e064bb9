using ActorHa.Cli.Commands;
using ActorHa.Cli.Procedures;
using ActorHa.Cli.Setup;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports.Api;
using ActorHa.Setup;
using ActorHa.Setup.Services;
using VmState = ActorHa.Ports.Api.VmState;

namespace ActorHa.Cli.Recovery;

/// <summary>
/// <c>actorha cluster recover</c>. The recovered journal is built beside the present one, so a refusal or an interruption before the last
/// step changes nothing.
/// </summary>
internal sealed class RecoverCommand(CommandContext call, SetupMachine machine)
{
    private static readonly TimeSpan Poll = TimeSpan.FromSeconds(1);

    /// <summary>The command stops waiting when no guest has started for this long.</summary>
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(60);

    public async Task<int> RunAsync()
    {
        using var held = machine.Lock();
        var settings = machine.Settings();
        if (settings.Role != MemberRole.Host) throw new SetupException("a witness runs no guests: run this command on the last host");
        if (!File.Exists(machine.Files.Peers))
            throw new SetupException($"this member was installed by hand: run actorha member remove {settings.Name} --force instead");
        var others = new LostMemberCheck(call, settings);
        await others.RequireNoAnswerAsync("there is nothing to recover, see actorha status");

        var journal = new LocalJournal(call, machine, settings);
        var copy = await journal.ReadAsync();
        var state = copy.State;
        if (LastHost.WhyNot(state, copy.View) is { } why) throw new SetupException(why);
        PrintPlan(state, settings, await others.RequireNoneOnAsync(state.Config));
        if (!await others.ConfirmAsync(LastHost.OtherHosts(state, settings.Name))) return ExitCodes.Bad;

        var areWitnessesOff = await ConfirmWitnessesAsync(state, settings.Name);
        var view = copy.View with { Boot = new((await File.ReadAllTextAsync(settings.BootIdFile, call.Cancel)).Trim()) };
        var first = LastHost.Recover(state, copy.Head, LocalJournal.Seen(settings), view, call.Terminal.Operator, areWitnessesOff);
        machine.Print("Preparing the recovered journal.");
        await journal.PrepareAsync(first);
        await SwitchAsync(settings, state.Config, others, journal);
        machine.Print($"{settings.Cluster} is recovered on {settings.Name}. The former journal is kept in {journal.Former}.");
        var hasProxmoxQuorum = ProxmoxQuorumStep.Run(machine, settings, state, call.Cancel);
        PrintNextSteps(first.State);
        var exitCode = await WaitForGuestsAsync(first.State, settings.Name);
        return hasProxmoxQuorum ? exitCode : ExitCodes.NeedsAttention;
    }

    /// <summary>
    /// The agent is stopped before the last check, because of this race:
    /// 1. The check hears nobody.
    /// 2. The lost members boot, and hear this host's agent with the old generation.
    /// 3. They take that for its answer, and start guests.
    /// </summary>
    private async Task SwitchAsync(MemberSettings settings, ClusterConfig config, LostMemberCheck others, LocalJournal journal)
    {
        machine.Print("Checking once more that no other member is there.");
        try
        {
            machine.Services.Halt(MemberServices.Agent);
            machine.Services.Halt(MemberServices.Etcd);
            await Task.WhenAll(others.RequireSilenceAsync(config.Timers), others.RequireNoneOnAsync(config));

            // The lost members must still get this host's heartbeats, but the agent must never use their etcd.
            machine.Files.WritePeers(MemberAddress.AllOf(settings).Skip(1).Select(peer => peer with { Etcd = null }));
            journal.Replace();
        }
        finally
        {
            journal.Discard();
            machine.Services.TryStart(MemberServices.Etcd);
            machine.Services.TryStart(MemberServices.Agent);
        }
    }

    /// <summary>A witness runs no guests, so a recovery is safe without this. But one that runs could still power this host off.</summary>
    private async Task<bool> ConfirmWitnessesAsync(ClusterState s, MemberName self)
    {
        foreach (var witness in LastHost.FencingWitnesses(s, self))
        {
            machine.Print($"Unless {witness} is off too, the guests wait {Spans.Of(s.Config.Timers.SetLifetime)}. Press Enter for that.");
            if (await TypedNameConfirmation.ReadAsync(call, $"If {witness} is switched off") != witness.Value) return false;
        }

        return true;
    }

    private void PrintPlan(ClusterState s, MemberSettings settings, IReadOnlyDictionary<MemberName, Power> power)
    {
        var self = settings.Name;
        var hosts = string.Join(" and ", power.Keys);
        var guests = s.Config.Vms.Keys.Where(vm => s.Vm(vm).Wanted).Select(vm => vm.Value).DefaultIfEmpty("none");
        machine.Print("");
        machine.Print($"{self} will go on as the only member of {s.Config.Name}. The guests that are to run: {string.Join(", ", guests)}.");
        machine.Print(new MemberRecords(settings.StateDir).LastMajority is { } last
            ? $"It last had a majority at {last.UtcDateTime:yyyy-MM-dd HH:mm}Z."
            : "It has not noted when it last had a majority.");
        machine.Print($"Its copy of the journal ends at entry {s.Index}. Anything that the others decided later is lost.");
        machine.Print("Guests of libvirt and Proxmox VE that run here keep running, even if you have started them by hand.");
        foreach (var (host, reading) in power)
            machine.Print(reading == Power.Off ? $"The fence device reports that {host} is off." : $"The power of {host} cannot be read.");
        machine.Print("");
        machine.Print($"If {hosts} is still running, guests will run twice and destroy their disks.");
    }

    private void PrintNextSteps(ClusterState s)
    {
        machine.Print("Nothing can fail over until you have replaced the other members, in this order:");
        var lost = LostMembers.InOrderOfReplacement(s).ToList();
        foreach (var member in lost) machine.Print($"  actorha member replace {member}");
        if (lost is not [var first, _, ..]) return;
        machine.Print($"Keep {string.Join(" and ", lost[1..])} off until the old machine of {first} has joined again, or is wiped.");
        machine.Print("Together the lost machines are a majority of the former cluster, and could start the guests a second time.");
    }

    private async Task<int> WaitForGuestsAsync(ClusterState s, MemberName self)
    {
        await machine.StartAgentAsync();
        await ProcedureNotices.SendAsync(call, $"{call.Terminal.Operator} has recovered the cluster on {self} alone");
        if (s.IsObserving || s.Maintenance is not null)
        {
            machine.Print(s.IsObserving
                ? "The cluster is in observe mode: start the guests with their hypervisor."
                : "Maintenance is on: the guests start after actorha maintenance off.");
            return ExitCodes.Ok;
        }

        machine.Print("Starting the guests. That goes on if you interrupt this command.");
        if (!s.Host(self).OpenSwitches.IsEmpty)
            await Countdown.RunAsync(call, s.Config.Timers.SetLifetime, "until no earlier power-off command can take effect");
        var down = await WatchAsync(StartTimeout);
        foreach (var vm in down)
            machine.Print($"{vm.Name} is not running: {(string.IsNullOrEmpty(vm.Reason) ? "see actorha history" : vm.Reason)}");
        var result = down.Count == 0 ? "all guests run" : $"{UnprotectedGuests.List(down.ConvertAll(vm => vm.Name))} did not start";
        var next = $"nothing can fail over until you replace {string.Join(" and ", LostMembers.InOrderOfReplacement(s))}";
        await ProcedureNotices.SendAsync(call, $"the recovery has ended: {result}; {next}", hasFailed: down.Count > 0);
        return down.Count == 0 ? ExitCodes.Ok : ExitCodes.NeedsAttention;
    }

    /// <summary>Names each guest that runs, and returns those that do not.</summary>
    private async Task<List<VmDto>> WatchAsync(TimeSpan limit)
    {
        var clock = call.Terminal.Clock;
        var began = clock.GetTimestamp();
        HashSet<string> named = [];
        while (true)
        {
            var status = await machine.RetryAsync(
                "the agent does not answer", () => call.Agent.GetAsync<StatusDto>(ApiContract.Status, call.Cancel));
            var waited = clock.GetElapsedTime(began);
            foreach (var vm in status.Vms.Where(vm => vm.State == VmState.Active && named.Add(vm.Name)))
            {
                machine.Print($"{vm.Name} runs on {vm.Host}.");
                if (waited + StartTimeout > limit) limit = waited + StartTimeout;
            }

            var down = status.Vms.Where(vm => vm.IsDown).ToList();
            if ((status.ConfigNumber > 0 && down.Count == 0) || waited > limit) return down;
            await Task.Delay(Poll, clock, call.Cancel);
        }
    }
}

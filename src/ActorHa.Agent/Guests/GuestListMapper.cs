using ActorHa.Configuration;
using ActorHa.Configuration.Proxmox;
using ActorHa.Core;
using ActorHa.Ports.Api;
using VmState = ActorHa.Ports.Api.VmState;

namespace ActorHa.Agent.Guests;

/// <summary>Says of every guest of the site whether it is protected, and why not.</summary>
public static class GuestListMapper
{
    /// <summary>The managed guests by name, then the others.</summary>
    public static GuestListDto Of(ClusterState s, IEnumerable<VmDto> vms, ForecastDto forecast, SiteDto? site = null)
    {
        var reports = (site?.Members ?? []).Select(member => member.Word).OfType<OwnWordDto>().ToList();
        var doubts = reports.SelectMany(report => report.Findings ?? []).ToLookup(finding => finding.Guest);
        var aliases = reports.SelectMany(report => report.Aliases?.ToList() ?? []).ToLookup(vm => vm.Key, vm => vm.Value);
        var outcomes = forecast.Hosts.SelectMany(host => host.Vms.Select(vm => (host.Host, Outcome: vm with { Reason = Why(host, vm) })))
            .ToDictionary(each => (each.Host, each.Outcome.Vm), each => each.Outcome);
        var managed = vms.Where(vm => s.Config.Vms.ContainsKey(new(vm.Name)))
            .Select(vm => Managed(s, vm, outcomes.GetValueOrDefault((vm.Host ?? "", vm.Name)), doubts[vm.Name].FirstOrDefault()))
            .Select(guest => guest with { Alias = aliases[guest.Name].FirstOrDefault() });
        var others = s.Config.Hosts.Keys.SelectMany(host => HostInventory.Unmanaged(s, host).Select(guest => Unmanaged(s, host, guest)));
        // A domain may be defined on several hosts, and a host lists a guest that was just added until its next scan.
        var guests = managed.Concat(others.OrderByDescending(guest => guest.Running)).DistinctBy(guest => guest.Key);
        return new([.. guests.OrderBy(guest => !guest.Managed).ThenBy(guest => guest.Name, StringComparer.Ordinal)])
        {
            BeingGivenBack = s.GivenBack.Where(vm => GiveBackRules.IsDue(s, vm.Key, vm.Value.Host))
                .ToDictionary(vm => vm.Key.Value, vm => vm.Value.Host.Value),
        };

        static string Why(HostForecastDto host, VmForecastDto vm) => vm.Reason.Length > 0 ? vm.Reason : host.Obstacle ?? "";
    }

    /// <summary>For <c>protect</c>: the guests of a host that it would leave out; null = none.</summary>
    public static string? WhyUnprotected(ClusterState s, MemberName host) =>
        NewGuests.Unprotected(s, host).Select(guest => $"{guest}").ToList() is [_, ..] names
            ? $"guests on {host} would stay unmanaged: {UnprotectedGuests.List(names)} ({UnprotectedGuests.Advice})"
            : null;

    private static ListedGuestDto Managed(ClusterState s, VmDto vm, VmForecastDto? outcome, FindingDto? doubt)
    {
        var guest = AsGuest(s, new(vm.Name));
        var (protection, reason, fix) = (s.IsObserving, vm, outcome) switch
        {
            _ when s.Vm(new(vm.Name)).Destroyed is { } why => Unprotected($"{why} (actorha vm release {vm.Name})"),
            (true, _, _) => Unprotected("observe mode: when all members have joined, run actorha protect"),
            (_, { Wanted: false }, _) when doubt is not null => Unprotected(doubt.Problem, doubt.Fix),
            (_, { Wanted: false }, _) => Protected(vm.Reason),
            // For a moment, a moving guest has no host whose loss could be forecast.
            (_, { Move: not null, Failover: true, State: not VmState.Waiting }, null) => Protected(""),
            (_, { State: VmState.Waiting }, _) or (_, _, null) => Unprotected(vm.Reason),
            (_, _, { LossSeconds: not null }) => Protected($"a failover {outcome.Reason}"),
            (_, { Replication.Problem: { } problem }, _) => Unprotected(problem, outcome.Fix),
            (_, _, { Target: not null }) => Protected(""),
            (_, _, { Intended: true }) => (GuestProtection.Ignored, AfterFailure(outcome), null),
            _ => Unprotected(AfterFailure(outcome), outcome.Fix),
        };
        return new(
            vm.Name, guest.Driver, guest.Id, NewGuests.IgnoreEntry(guest), vm.Host, vm.State == VmState.Active, true, protection, reason)
        {
            State = vm.StateName,
            Fix = fix,
        };

        // The guest runs, so a forecast's "waits for …" alone would read as its present state.
        static string AfterFailure(VmForecastDto outcome) => outcome.Reason.StartsWith("waits ", StringComparison.Ordinal)
            ? $"after a failure of its host it {outcome.Reason}"
            : outcome.Reason;
        static (GuestProtection, string, string?) Protected(string note) => (GuestProtection.Protected, note, null);
        static (GuestProtection, string, string?) Unprotected(string why, string? fix = null) => (GuestProtection.Unprotected, why, fix);
    }

    /// <summary>The guest as its host would list it if it were not managed.</summary>
    private static HostGuest AsGuest(ClusterState s, VmName vm)
    {
        var config = s.Config.Vms[vm];
        if (ProxmoxGuestKind.Of(config.Driver) is not null)
            return new(config.Driver, config.Definition, vm.Value) { Identity = VmIdentity.Of(s, vm) ?? "" };
        var domain = config.Driver == "libvirt" ? LibvirtDomain.Read(config.Definition, out _) : null;
        var name = domain?.Name is [_, ..] own ? own.Replace("{vm}", vm.Value, StringComparison.Ordinal) : vm.Value;
        return new(config.Driver, name, vm.Value) { Identity = $"{domain?.Uuid}" };
    }

    private static ListedGuestDto Unmanaged(ClusterState s, MemberName host, HostGuest guest)
    {
        var protection = NewGuests.IsIgnored(s.Config, guest) ? GuestProtection.Ignored : GuestProtection.Unprotected;
        var reason = protection == GuestProtection.Ignored ? "" : WhyUnmanaged(s, guest);
        var name = guest.Name.Length > 0 ? guest.Name : guest.Id;
        var isRunning = guest.IsRunning && s.Host(host).IsLiving;
        return new(name, guest.Driver, guest.Id, NewGuests.IgnoreEntry(guest), host.Value, isRunning, false, protection, reason);
    }

    private static string WhyUnmanaged(ClusterState s, HostGuest guest)
    {
        if (!DriverCapabilities.Of(guest.Driver).HasOtherStarters) return "a QEMU process that ActorHa has not started";
        if (guest.CopyOf is { } original) return $"not added: it has the identity or a MAC address of {original}, so it is a copy";
        return NewGuests.IsToAdd(s.Config, guest) ? $"not added yet: actorha vm add {guest.Id} says why" : "not added";
    }
}

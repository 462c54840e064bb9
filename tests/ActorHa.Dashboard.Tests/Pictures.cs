using ActorHa.Core;
using ActorHa.Ports.Api;
using VmState = ActorHa.Ports.Api.VmState;

namespace ActorHa.Dashboard.Tests;

/// <summary>Clusters as an agent would describe them.</summary>
internal static class Pictures
{
    private static readonly DateTimeOffset Then = new(2026, 3, 1, 4, 5, 6, TimeSpan.Zero);

    /// <summary>Two hosts that share the VMs, and a witness. All is well, and there was one failover.</summary>
    /// <param name="vms">How many VMs.</param>
    /// <param name="text">Appended to every name and message.</param>
    public static DashboardSnapshot Healthy(int vms = 4, string text = "")
    {
        string[] hosts = [$"pve1{text}", $"pve2{text}"];
        var all = Enumerable.Range(0, vms)
            .Select(i => new VmDto($"vm{i:000}{text}", 100 - i, true, VmState.Active, hosts[i % 2], i, Then, text, 2048, true))
            .ToList();
        var status = new StatusDto(
            $"office{text}", $"witness{text}", "witness", true, "", 1, 40, 1, new(false), [], [],
            [.. hosts.Select(host => Member(host, "host")), Member($"witness{text}", "witness")], all,
            new(900, 1, 1800, new Dictionary<string, long>()));
        var forecasts = hosts.Select((host, i) => new HostForecastDto(
            host, null, null,
            [.. all.Where(vm => vm.Host == host).Select(vm => new VmForecastDto(vm.Name, hosts[1 - i], 0.6, text, false))]));
        return new(status, new(false, 1, [.. forecasts]))
        {
            Guests = [.. all.Select(Listed)],
            Version = "0.3.0",
            Devices = [new($"pdu{text}", hosts)],
            Dashboards = new Dictionary<string, Uri> { [hosts[0]] = new("https://pve1.example.org:7443") },
            Failovers = [Failover(hosts, all.Select(vm => vm.Name), text)],
        };

        MemberDto Member(string name, string role) =>
            new(name, role, "alive", 1, true, false, false, new(true, $"armed{text}", 5), 1, 20, vms * 1024, vms * 2560, 0, SyncMs: 2);
    }

    /// <summary>The same with an alarm, a refusal, and a VM that has no host.</summary>
    public static DashboardSnapshot Troubled(int vms = 4, string text = "")
    {
        var picture = Healthy(vms, text);
        var waiting = new VmDto($"tickets{text}", 1, true, VmState.Waiting, null, 0, Then, $"waits for memory{text}", 4096, true)
        {
            Condition = GuestCondition.NeedsPerson,
        };
        return picture with
        {
            Guests = [.. picture.Guests, Listed(waiting)],
            Status = picture.Status with
            {
                Alarms = [new("vm-waits", $"tickets waits for memory{text}", Then), new($"newer{text}", "of a later version")],
                Refusals = [new($"pve1{text}", $"takes no VM yet{text}")],
                Vms = [.. picture.Status.Vms, waiting],
            },
        };
    }

    /// <summary>The same as <see cref="Healthy"/> on a site whose hosts have only their BMCs.</summary>
    public static DashboardSnapshot WithBmcs(int vms)
    {
        const string Caveat = "after a pulled cord its BMC is silent too, and its VMs wait for actorha fence confirm";
        var picture = Healthy(vms);
        var hosts = picture.Forecast.Hosts;
        return picture with
        {
            Forecast = picture.Forecast with { Hosts = [.. hosts.Select(host => host with { Caveat = $"{Caveat} {host.Host}" })] },
            Findings = [.. hosts.Select(host => new FindingDto("bmc", host.Host, false, "its BMC loses power with it", "add a PDU"))],
        };
    }

    /// <summary>That site after the cord of pve1 was pulled. Every source repeats that its BMC does not answer.</summary>
    public static DashboardSnapshot PulledCord()
    {
        const string Silent = "Its BMC does not answer";
        var picture = WithBmcs(6);
        var (status, members) = (picture.Status, picture.Status.Members);
        var vms = status.Vms.Select(vm => vm.Host == "pve1" ? Lost(vm) : vm).ToList();
        status = status with
        {
            Situation = new("pve1", "3 VMs are down", $"pve1 has stopped responding. {Silent}.", "actorha fence confirm pve1", true),
            Members = [members[0] with { Verdict = "silent", Closed = true, Protection = new(false, "", 5) }, .. members.Skip(1)],
            Alarms = [new("not-proven-off", Silent) { Folded = true }, new("disk-full", "the disk of witness is full")],
            Refusals = [new("pve1", Silent)],
            Vms = vms,
        };
        FindingDto[] findings = [new("fencing", "pve1", true, Silent, "") { Folded = true }, .. picture.Findings];
        return picture with { Status = status, Guests = [.. vms.Select(Listed)], Findings = findings };

        static VmDto Lost(VmDto vm) => vm with { State = VmState.Waiting, Condition = GuestCondition.NeedsPerson, Reason = Silent };
    }

    public static HistoryDto History(string text = "") => new(
        [new(39, Then, $"pve2{text}", "prove", $"pve1 is proven off{text}", [$"off twice{text}"], [$"HostFenced{text}"])], 40, More: true);

    private static ListedGuestDto Listed(VmDto vm)
    {
        var runs = vm.State == VmState.Active;
        var protection = runs ? GuestProtection.Protected : GuestProtection.Unprotected;
        return new(vm.Name, "qemu", vm.Name, vm.Name, vm.Host, runs, true, protection, vm.Reason);
    }

    private static PastFailover Failover(string[] hosts, IEnumerable<string> vms, string text)
    {
        var request = new JournalEntry(1, 38, "", new(hosts[1]), Then, "", $"pve1 is silent{text}", [$"power off{text}"], "", "", []);
        var starts = vms.Select(vm => new PastStart(new(vm), new(hosts[1]), TimeSpan.FromSeconds(0.55), TimeSpan.FromSeconds(0.6)))
            .Select((start, i) => i == 0 ? start with { Answered = TimeSpan.FromSeconds(4.2) } : start);
        var proven = request with { Index = 39, When = Then.AddSeconds(0.2) };
        return new(new(hosts[0]), request, proven, new($"fence device{text}", []), TimeSpan.FromSeconds(0.35), [.. starts]);
    }
}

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
            Version = "0.3.0",
            Devices = [new($"pdu{text}", $"fence_netio{text}", hosts)],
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
        var waiting = new VmDto($"tickets{text}", 1, true, VmState.Waiting, null, 0, Then, $"waits for memory{text}", 4096, true);
        return picture with
        {
            Status = picture.Status with
            {
                Alarms = [new("vm-waits", $"tickets waits for memory{text}", Then), new($"newer{text}", "of a later version")],
                Refusals = [new($"pve1{text}", $"takes no VM yet{text}")],
                Vms = [.. picture.Status.Vms, waiting],
            },
        };
    }

    public static HistoryDto History(string text = "") => new(
        [new(39, Then, $"pve2{text}", "prove", $"pve1 is proven off{text}", [$"off twice{text}"], [$"HostFenced{text}"])], 40, More: true);

    private static PastFailover Failover(string[] hosts, IEnumerable<string> vms, string text)
    {
        var request = new JournalEntry(1, 38, "", new(hosts[1]), Then, "", $"pve1 is silent{text}", [$"power off{text}"], "", "", []);
        var starts = vms.Select(vm => new PastStart(new(vm), new(hosts[1]), TimeSpan.FromSeconds(0.55), TimeSpan.FromSeconds(0.6)))
            .Select((start, i) => i == 0 ? start with { Answered = TimeSpan.FromSeconds(4.2) } : start);
        var proven = request with { Index = 39, When = Then.AddSeconds(0.2) };
        return new(new(hosts[0]), request, proven, new($"fence device{text}", []), TimeSpan.FromSeconds(0.35), [.. starts]);
    }
}

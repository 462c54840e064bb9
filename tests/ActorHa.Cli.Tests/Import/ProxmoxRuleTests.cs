namespace ActorHa.Cli.Tests.Import;

/// <summary>Proxmox VE's start order, affinity rules and failback. The VMs a, b, c, … have the numbers 101, 102, 103, ….</summary>
public sealed class ProxmoxRuleTests : IDisposable
{
    private const string Bound = "hostpci0: 0000:06:00.0";

    private readonly ImportBench bench = new();

    public void Dispose() => bench.Dispose();

    /// <summary>The VMs are on celestia and luna in turn. Whatever is imported must pass <c>config check</c>.</summary>
    private async Task<(string Text, string Report)> Import(string rules, params string[] vms)
    {
        foreach (var (i, lines) in vms.Index())
        {
            var node = i % 2 == 0 ? "celestia" : "luna";
            bench.File($"pve/nodes/{node}/qemu-server/{101 + i}.conf", $"name: {(char)('a' + i)}\nmemory: 512\n{lines}\n");
        }
        bench.File("pve/ha/rules.cfg", rules);
        var (_, text, report) = await bench.Import("proxmox", bench.At("pve"));
        Assert.DoesNotContain("filled.conf:", await bench.Check(text), StringComparison.Ordinal);
        return (text, report);
    }

    private static string Rule(string name, string affinity, string resources) =>
        $"resource-affinity: {name}\n\tresources {resources}\n\taffinity {affinity}\n\n";

    /// <summary>The lines with this key, each behind the name of its VM.</summary>
    private static string Keys(string text, string key)
    {
        var (vm, found) = ("", new List<string>());
        foreach (var line in text.Split('\n', StringSplitOptions.TrimEntries))
        {
            if (line.EndsWith(" {", StringComparison.Ordinal)) vm = line[..^2];
            else if (line.StartsWith($"{key} = ", StringComparison.Ordinal)) found.Add($"{vm} {line[(key.Length + 3)..]}");
        }
        return string.Join("; ", found.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Each_step_of_the_startup_order_waits_for_the_one_before_it()
    {
        var (text, report) = await Import("", "startup: order=1,up=30", "startup: 1", "startup: order=5", "startup: order=20", "");
        Assert.Equal("c [ a, b ]; d [ c ]", Keys(text, "after"));
        Assert.Contains("103.conf:3: changed: c starts after a, b: on any host", report, StringComparison.Ordinal);
        Assert.Contains("101.conf:3: left out: up=30 of a", report, StringComparison.Ordinal);
    }

    [Fact]
    public async Task No_VM_waits_for_one_that_cannot_fail_over()
    {
        var (text, report) = await Import("", "startup: order=1", $"startup: order=2\n{Bound}", "startup: order=3");
        Assert.Equal("b [ a ]; c [ a ]", Keys(text, "after"));
        Assert.Contains("left out: no VM waits for b, which is bound to one host", report, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Resource_affinity_becomes_strict_rules()
    {
        var rules = Rule("near", "positive", "vm:101,vm:102,ct:200,vm:103") + Rule("far", "negative", "vm:101,vm:104");
        var (text, report) = await Import(rules, "", "", "", "");
        Assert.Equal(("b [ a ]; c [ a ]", "d [ a ]"), (Keys(text, "with"), Keys(text, "apart-from")));
        Assert.Contains("rules.cfg:1: left out: ct:200 in the rule near", report, StringComparison.Ordinal);
        Assert.Contains("rules.cfg:5: imported: a, d must run apart, as far says", report, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("negative", "vm:101,vm:102,vm:103", "more virtual machines apart than there are hosts")]
    [InlineData("positive", "vm:101,vm:999", "fewer than two")]
    [InlineData("sideways", "vm:101,vm:102", "neither positive nor negative")]
    [InlineData("positive\n\tdisable", "vm:101,vm:102", "which is disabled")]
    [InlineData("positive", "vm:101,vm:102", "it can never hold: no host that a, b may all run on")]
    [InlineData("negative", "vm:101,vm:103", "it can never hold: c, a must all run on different hosts")]
    public async Task A_rule_that_cannot_hold_is_left_out_with_the_reason(string affinity, string resources, string reason)
    {
        var (text, report) = await Import(Rule("odd", affinity, resources), Bound, Bound, Bound);
        Assert.Equal("", Keys(text, "with") + Keys(text, "apart-from"));
        Assert.Matches($"rules.cfg:1: left out: the rule odd.*{reason}", report);
    }

    [Fact]
    public async Task A_container_keeps_its_order_and_its_affinity_and_is_not_restarted_for_a_failback()
    {
        bench.File("pve/nodes/luna/lxc/200.conf", "hostname: wiki\nmemory: 256\nrootfs: nas:200/vm-200-disk-0.raw\nstartup: order=2\n");
        bench.File("pve/ha/resources.cfg", "ct: 200\n");
        var rules = Rule("near", "positive", "vm:101,ct:200") + "node-affinity: moon\n\tresources ct:200\n\tnodes luna:2,celestia:1\n";
        var (text, report) = await Import(rules, "startup: order=1");
        Assert.Equal(("wiki [ a ]", "wiki [ a ]"), (Keys(text, "with"), Keys(text, "after")));
        Assert.Contains("wiki proxmox-lxc", Keys(text, "driver"), StringComparison.Ordinal);
        Assert.Contains("and was 256M", text, StringComparison.Ordinal);
        Assert.Contains("ha-manager remove ct:200", report, StringComparison.Ordinal);
        Assert.Contains("only with failback-restart = yes", report, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("mp0: /srv/media,mp=/media,ro=1", true)]
    [InlineData("mp0: /srv/media,mp=/media,shared=1", false)]
    [InlineData("mp0: local-lvm:vm-200-disk-1,mp=/data", true)]
    [InlineData("dev0: /dev/ttyUSB0", true)]
    [InlineData("dev0: path=/dev/net/tun", false)]
    [InlineData("lxc.mount.entry = /srv/a a none bind\nlxc.mount.entry: /dev/dri dev/dri none bind", true)]
    [InlineData("[pve:pending]\nmp1: volume=/dev/sdb1,mp=/data", true)]
    [InlineData("[yesterday]\nmp1: /srv/old,mp=/data", false)]
    public async Task What_only_one_host_has_ties_a_container_to_it(string lines, bool isTied)
    {
        bench.File("pve/nodes/luna/lxc/200.conf", $"hostname: wiki\nrootfs: nas:200/vm-200-disk-0.raw\n{lines}\n");
        Assert.Equal(isTied ? "wiki no" : "", Keys((await Import("", "")).Text, "failover"));
    }

    [Fact]
    public async Task Of_two_rules_that_contradict_each_other_one_is_left_out()
    {
        var (_, report) = await Import(Rule("near", "positive", "vm:101,vm:102") + Rule("far", "negative", "vm:101,vm:102"), "", "");
        Assert.Contains("left out: the rule far: it can never hold", report, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_VM_fails_back_if_it_did_in_Proxmox_and_prefers_one_host()
    {
        bench.File("pve/ha/resources.cfg", "vm: 101\n\nvm: 102\n\tfailback 0\n\nvm: 103\n\nvm: 104\n\tgroup stay\n\nvm: 105\n\tgroup go\n");
        bench.File("pve/ha/groups.cfg", "group: stay\n\tnodes luna\n\tnofailback 1\n\ngroup: go\n\tnodes luna\n\tnofailback 0\n");
        const string rules = "node-affinity: moon\n\tresources vm:101,vm:102\n\tnodes luna:2,celestia:1\n\n"
            + "node-affinity: any\n\tresources vm:103\n\tnodes luna,celestia\n";
        var (text, report) = await Import(rules, "", "", "", "", "");
        Assert.Equal("a yes; e yes", Keys(text, "failback"));
        Assert.Contains("a fails back to luna", report, StringComparison.Ordinal);
    }
}

using ActorHa.Ports.Api;

namespace ActorHa.Site.Tests;

// A VM that is created after the cluster is named, protected, failed over and released.
public sealed partial class ProxmoxOperationTests
{
    [SiteFact(ProxmoxSite.Programs)]
    [Trait("Length", "Long")]
    public async Task New_vms_are_named_protected_by_command_and_by_tag_and_released_while_the_first_host_is_dead()
    {
        await ActorhaAsync("witness", $"vm set mail hosts={A} failover=no");
        foreach (var vm in new[] { "lists", "tickets" }) await ActorhaAsync("witness", $"vm stop {vm}");
        await CreateAsync(A, "200", "--tags", "office");
        var process = (await VmProcessesAsync(A))["newcomer"];
        foreach (var command in new[] { "vm list", "forecast", "status", "doctor" })
            Assert.Contains("newcomer", await ActorhaAsync("witness", $"{command} || true"));
        Assert.Contains("newcomer is protected", await ActorhaAsync("witness", "vm add 200 --yes"));
        Assert.Equal(process, (await VmProcessesAsync(A))["newcomer"]);
        await TagsAsync(A, "200", "tags: office;actorha");

        await DoAsync(A, "api", Ann, "create", "201", "--name", "tagged", "--memory", "32", "--args", "-S", "--start", "1");
        await DoAsync(A, "qm", "set", "201", "--tags", "actorha");
        await IsActiveAsync("tagged", A);
        await HistoryHasAsync("the tag actorha applied configuration");
        // Until the host's next look, the tag counts as the person's, and a release would leave it.
        var note = Path.GetFullPath($"{Site.Node(A).ConfigurationOf("201", A)}/../../../../actorha/tags/201");
        await AwaitAsync("the tag to be ActorHa's", () => Task.FromResult(File.Exists(note)));

        await ActorhaAsync(B, "config show >/run/old.conf");
        await Site.ConfigureAsync((await ActorhaAsync(B, "config show")) + "\ncluster.policies.power-on-after-fence = stay-off\n");
        await Lab.PowerOffAsync(A);
        await IsActiveAsync("newcomer", B);
        await IsActiveAsync("tagged", B);
        process = (await VmProcessesAsync(B))["newcomer"];
        await ActorhaAsync("witness", "vm release newcomer tagged");
        await TagsAsync(B, "200", "tags: office");
        await TagsAsync(B, "201", null);
        await AwaitAsync("both to be ignored", async () => (await Running.StatusAsync(B))!.Members.Single(m => m.Name == B).Unmanaged
            is [{ Ignored: true, Running: true }, { Ignored: true, Running: true }]);
        Assert.Contains("vms.newcomer: added", await ActorhaAsync(B, "config apply /run/old.conf --yes 2>&1 | grep -A9 ^refused"));

        await DoAsync(B, "qm", "set", "200", "--tags", "actorha");
        await IsActiveAsync("newcomer", B);
        await ActorhaAsync("witness", "vm add tagged --yes");
        await IsActiveAsync("tagged", B);
        Assert.Equal(process, (await VmProcessesAsync(B))["newcomer"]);
        Assert.Equal("", Site.Refused);
        await RenewAsync();
    }

    private async Task<string> ActorhaAsync(string member, string command)
    {
        var line = $"{string.Join(' ', ProxmoxHookedSite.Actorha)} {command}";
        var text = (await Lab.AskAsync("inside", [member, "sh", "-c", line])).Text;
        Say($"{member}: actorha {command}\n{text}");
        return text;
    }

    private Task IsActiveAsync(string vm, string host) => AwaitAsync($"{vm} to be managed on {host}", async () =>
        await Site.VmAsync(vm) is { State: VmState.Active, Wanted: true } now && now.Host == host);

    private Task TagsAsync(string host, string id, string? line) => AwaitAsync($"VM {id} to have {line ?? "no tags"}", async () =>
        Site.Node(host).ConfigurationOf(id, host) is var file && File.Exists(file)
        && Array.Find(await File.ReadAllLinesAsync(file), text => text.StartsWith("tags:", StringComparison.Ordinal)) == line);
}

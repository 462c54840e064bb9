using ActorHa.Hooks;
using ActorHa.Testing;

namespace ActorHa.Cli.Tests.Hooks;

/// <summary>The hook itself, asked by shells that hosts have.</summary>
public sealed class HookScriptTests : IDisposable
{
    private const string Refused = "ActorHa does not let mail start here: it is on rainbowdash\n";

    private static readonly ManagedVm Wiki = new("libvirt", "wiki", "wiki", "", "applejack");

    private readonly HookStage host = new();

    public void Dispose() => host.Dispose();

    [NeedsTheory("dash busybox")]
    [InlineData("dash")]
    [InlineData("busybox")]
    public async Task A_start_by_a_person_passes_only_if_the_agent_grants_it(string shell)
    {
        host.Manage(Mail.Libvirt());
        Assert.Equal((1, Refused), await host.LibvirtAsync(shell, "mail"));
        Assert.Matches("^/run/a.sock --timeout 25s hook request mail libvirt start [0-9]+\n$", host.Told("actorha"));
        Assert.Contains("<name>mail</name>", host.Told("input"), StringComparison.Ordinal);
        host.AgentAnswers(0);
        Assert.Equal((0, ""), await host.LibvirtAsync(shell, "mail"));
    }

    [NeedsTheory("dash busybox")]
    [InlineData("dash")]
    [InlineData("busybox")]
    public async Task No_other_domain_starts_on_a_managed_device_under_any_of_its_names(string shell)
    {
        host.AgentAnswers(0);
        host.Manage([.. Mail.Libvirt().Select(vm => vm with { Disks = new(["/dev/fd/../root/dev/zero"]) }), Wiki]);
        const string Taken = "/dev/fd/../root/dev/zero is a disk of mail, which ActorHa manages: first run actorha vm release mail\n";
        Assert.Equal((1, Taken), await host.LibvirtAsync(shell, "clone", device: "/dev/zero"));
        Assert.Equal((1, Taken), await host.LibvirtAsync(shell, "wiki", device: "/dev/zero"));
        Assert.Equal((0, ""), await host.LibvirtAsync(shell, "clone", device: "/dev/null"));
        Assert.Equal((0, ""), await host.LibvirtAsync(shell, "mail", device: "/dev/zero"));
    }

    [NeedsTheory("dash busybox")]
    [InlineData("dash")]
    [InlineData("busybox")]
    public async Task The_clusters_own_start_passes_by_its_permit_alone(string shell)
    {
        host.Manage(Mail.Libvirt());
        Assert.Equal(1, (await host.LibvirtAsync(shell, "mail", epoch: "8")).Code);
        host.Permit("libvirt", "mail", "8");
        Assert.Equal((0, ""), await host.LibvirtAsync(shell, "mail", epoch: "8"));
        Assert.Equal((0, ""), await host.LibvirtAsync(shell, "mail", "migrate", epoch: "8"));
        Assert.Equal(1, (await host.LibvirtAsync(shell, "mail", epoch: "7")).Code);
        Assert.Equal(1, (await host.LibvirtAsync(shell, "mail")).Code);
        host.Permit("libvirt", "mail", "");
        Assert.Equal(1, (await host.LibvirtAsync(shell, "mail")).Code);
    }

    [NeedsTheory("dash busybox")]
    [InlineData("dash")]
    [InlineData("busybox")]
    public async Task A_vm_that_is_not_managed_passes_whatever_became_of_our_files(string shell)
    {
        Assert.Equal((0, ""), await host.LibvirtAsync(shell, "mail"));
        host.Manage(Mail.Libvirt());
        Assert.Equal((0, ""), await host.LibvirtAsync(shell, "other"));
        host.Write("state/hook/libvirt/mail", "\0\u0001$(touch x)\n");
        Directory.CreateDirectory(host.At("run/vms/.permits/all"));
        Assert.Equal((0, ""), await host.LibvirtAsync(shell, "other"));
        Directory.Delete(host.List, true);
        File.WriteAllText(host.List, "a file");
        Assert.Equal((0, ""), await host.LibvirtAsync(shell, "other"));
        Assert.Equal("", host.Told("actorha"));
    }

    [NeedsTheory("dash busybox")]
    [InlineData("dash")]
    [InlineData("busybox")]
    public async Task Special_characters_in_vm_names_are_not_interpreted(string shell)
    {
        host.Manage([.. Mail.Libvirt(), Mail.Proxmox()]);
        string[] names =
        [
            ".", "..", "*", "ma*", "-n", "!", "a b", " mail", "mail ", "mail\n", "mail.new", "../proxmox/101",
            "$(touch x)", "`touch x`", "'", "\"", "\\", "Größe", "MAIL", new string('m', 300),
        ];
        foreach (var name in names) Assert.Equal((name, 0, ""), await Asked(name));

        async Task<(string, int, string)> Asked(string name)
        {
            var (code, said) = await host.LibvirtAsync(shell, name);
            return (name, code, said);
        }
    }

    [NeedsTheory("dash busybox")]
    [InlineData("dash")]
    [InlineData("busybox")]
    public async Task A_managed_vm_stays_so_under_another_name_and_with_a_damaged_entry(string shell)
    {
        host.Manage(Mail.Libvirt());
        Assert.Equal((1, Refused), await host.LibvirtAsync(shell, "mail-old", uuid: Mail.Uuid));
        foreach (var damage in new[] { "", "\n", "$(touch x)\nb\n", "\0\0\0" })
        {
            host.Write("state/hook/libvirt/mail", damage);
            Assert.Equal((1, "ActorHa runs this VM: actorha vm start VM\n"), await host.LibvirtAsync(shell, "mail"));
        }
    }

    [NeedsTheory("dash busybox")]
    [InlineData("dash")]
    [InlineData("busybox")]
    public async Task All_pass_under_maintenance_until_it_ends(string shell)
    {
        host.Manage(Mail.Libvirt());
        StartPermits.AllowAll(host.Permits, null);
        Assert.Equal((0, ""), await host.LibvirtAsync(shell, "mail"));
        StartPermits.AllowAll(host.Permits, DateTimeOffset.UtcNow.AddMinutes(5));
        Assert.Equal((0, ""), await host.LibvirtAsync(shell, "mail"));
        StartPermits.AllowAll(host.Permits, DateTimeOffset.UtcNow.AddMinutes(-5));
        Assert.Equal((1, Refused), await host.LibvirtAsync(shell, "mail"));
        host.Write("run/vms/.permits/all", "soon\n");
        Assert.Equal((1, Refused), await host.LibvirtAsync(shell, "mail"));
        StartPermits.AllowAll(host.Permits, null);
        StartPermits.AllowNoMore(host.Permits);
        Assert.Equal((1, Refused), await host.LibvirtAsync(shell, "mail"));
    }

    [NeedsTheory("dash busybox")]
    [InlineData("dash")]
    [InlineData("busybox")]
    public async Task The_agent_is_told_what_a_start_is_for(string shell)
    {
        host.Manage([.. Mail.Libvirt("rainbowdash"), Mail.Proxmox()]);
        foreach (var purpose in new[] { "migrate", "restore" })
        {
            Assert.Equal((0, ""), await host.LibvirtAsync(shell, "mail", purpose));
            Assert.Equal((1, Refused), await host.LibvirtAsync(shell, "mail"));
        }
        await host.LibvirtAsync(shell, "mail");
        await host.ProxmoxAsync(shell, "101", environment: ("PVE_MIGRATED_FROM", "rainbowdash"));
        Assert.Equal(
            ["libvirt migrate", "libvirt restore", "libvirt start", "proxmox migrate"],
            host.Told("actorha").TrimEnd().Split('\n').Select(line => string.Join(' ', line.Split(' ')[^3..^1])));
    }

    [NeedsTheory("dash busybox")]
    [InlineData("dash")]
    [InlineData("busybox")]
    public async Task Autostart_after_a_boot_is_refused_without_asking(string shell)
    {
        host.Manage([.. Mail.Libvirt(""), Mail.Proxmox("")]);
        host.Write("etc/libvirt/qemu/autostart/mail.xml", "");
        host.Write("run/libvirt/qemu/autostarted", "");
        host.Program("systemctl", "echo activating");
        const string said = "ActorHa starts mail by itself, where it belongs; if it was stopped: actorha vm start mail\n";
        Assert.Equal((1, said), await host.LibvirtAsync(shell, "mail"));
        Assert.Equal((1, said), await host.ProxmoxItselfAsync(shell, "101", "startall"));
        Assert.Equal("", host.Told("actorha"));
        File.SetLastWriteTimeUtc(host.At("run/libvirt/qemu/autostarted"), DateTime.UtcNow.AddHours(-1));
        host.Program("systemctl", "echo active");
        Assert.Equal((1, Refused), await host.LibvirtAsync(shell, "mail"));
        Assert.Equal((1, Refused), await host.ProxmoxItselfAsync(shell, "101", "startall"));
    }

    [NeedsTheory("dash busybox")]
    [InlineData("dash")]
    [InlineData("busybox")]
    public async Task The_task_that_stops_a_vm_is_noted_for_the_agent(string shell)
    {
        host.Manage(Mail.Proxmox());
        Assert.Equal((0, ""), await host.ProxmoxItselfAsync(shell, "101", "qmshutdown", "pre-stop"));
        Assert.Contains(":qmshutdown::root@pam:", host.Told("run/vms/.permits/proxmox/101.stop"), StringComparison.Ordinal);
    }

    [NeedsTheory("dash busybox")]
    [InlineData("dash")]
    [InlineData("busybox")]
    public async Task Proxmox_is_answered_by_the_epoch_in_the_environment(string shell)
    {
        host.Manage(Mail.Proxmox());
        Assert.Equal((1, Refused), await host.ProxmoxAsync(shell, "101"));
        host.Permit("proxmox", "101", "8");
        var ours = ("ACTORHA_EPOCH", "8");
        Assert.Equal((0, ""), await host.ProxmoxAsync(shell, "101", environment: ours));
        Assert.Equal((0, ""), await host.ProxmoxAsync(shell, "101", environment: [ours, ("PVE_MIGRATED_FROM", "rainbowdash")]));
        Assert.Equal(1, (await host.ProxmoxAsync(shell, "101", environment: ("ACTORHA_EPOCH", "7"))).Code);
        var logged = await host.ProxmoxAsync(shell, "101", environment: [ours, ("ACTORHA_REASON", "$(id) %s")]);
        Assert.Equal((0, "Started by ActorHa: $(id) %s\n"), logged);
        Assert.Equal((0, ""), await host.ProxmoxAsync(shell, "102"));
        foreach (var phase in new[] { "post-start", "pre-stop", "post-stop" })
            Assert.Equal((0, ""), await host.ProxmoxAsync(shell, "101", phase));
    }

    [NeedsTheory("dash busybox")]
    [InlineData("dash")]
    [InlineData("busybox")]
    public async Task A_previous_hookscript_is_still_called(string shell)
    {
        host.Manage(Mail.Proxmox());
        host.Program("gpu", "echo \"$@\"; exit 3");
        host.Write("etc/pve/actorha/hookscripts/101", $"local:snippets/gpu\n{host.At("bin/gpu")}\n");
        Assert.Equal((1, Refused), await host.ProxmoxAsync(shell, "101"));
        Assert.Equal((3, "101 post-stop\n"), await host.ProxmoxAsync(shell, "101", "post-stop"));
        host.Permit("proxmox", "101", "8");
        Assert.Equal((3, "101 pre-start\n"), await host.ProxmoxAsync(shell, "101", environment: ("ACTORHA_EPOCH", "8")));
    }

    [NeedsTheory("dash busybox")]
    [InlineData("dash")]
    [InlineData("busybox")]
    public async Task Without_an_answer_from_the_agent_a_start_is_refused(string shell)
    {
        host.Manage(Mail.Libvirt());
        foreach (var code in new[] { 2, 3, 127 })
        {
            host.AgentAnswers(code);
            var (exit, said) = await host.LibvirtAsync(shell, "mail");
            Assert.Equal(1, exit);
            Assert.Contains("its agent on applejack does not answer", said, StringComparison.Ordinal);
        }
    }
}

using ActorHa.Hooks;
using ActorHa.Testing;

namespace ActorHa.Cli.Tests.Hooks;

/// <summary>The hook itself, asked by shells that hosts have.</summary>
public sealed class HookScriptTests : IDisposable
{
    private const string PassedOn =
        "ActorHa runs mail: this start was passed on as 'actorha vm start mail'; 'actorha status' shows what becomes of it\n";

    private readonly HookStage host = new();

    public void Dispose() => host.Dispose();

    [NeedsTheory("dash busybox")]
    [InlineData("dash")]
    [InlineData("busybox")]
    public async Task A_start_by_a_person_is_refused_and_passed_on(string shell)
    {
        host.Manage(Mail.Libvirt());
        Assert.Equal((1, PassedOn), await host.LibvirtAsync(shell, "mail"));
        Assert.Equal("libvirt: /run/a.sock --timeout 10s vm start mail ", await host.PassedOnAsync());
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
        Assert.Null(await host.PassedOnAsync(expected: false));
    }

    [NeedsTheory("dash busybox")]
    [InlineData("dash")]
    [InlineData("busybox")]
    public async Task Names_are_only_names(string shell)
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
        Assert.Equal((1, PassedOn), await host.LibvirtAsync(shell, "mail-old", uuid: Mail.Uuid));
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
        Assert.Equal((1, PassedOn), await host.LibvirtAsync(shell, "mail"));
        host.Write("run/vms/.permits/all", "soon\n");
        Assert.Equal((1, PassedOn), await host.LibvirtAsync(shell, "mail"));
        StartPermits.AllowAll(host.Permits, null);
        StartPermits.AllowNoMore(host.Permits);
        Assert.Equal((1, PassedOn), await host.LibvirtAsync(shell, "mail"));
    }

    [NeedsTheory("dash busybox")]
    [InlineData("dash")]
    [InlineData("busybox")]
    public async Task It_says_who_runs_it_and_what_to_type_instead(string shell)
    {
        host.Manage([.. Mail.Libvirt("rainbowdash"), Mail.Proxmox()]);
        var move = "actorha vm move mail applejack\n";
        Assert.Equal((1, $"ActorHa runs mail on rainbowdash; to have it here: {move}"), await host.LibvirtAsync(shell, "mail"));
        Assert.Equal((1, $"ActorHa runs mail, and moves it: {move}"), await host.LibvirtAsync(shell, "mail", "migrate"));
        var migrated = await host.ProxmoxAsync(shell, "101", environment: ("PVE_MIGRATED_FROM", "rainbowdash"));
        Assert.Equal((1, $"ActorHa runs mail, and moves it: {move}"), migrated);
        Assert.Null(await host.PassedOnAsync(expected: false));
    }

    [NeedsTheory("dash busybox")]
    [InlineData("dash")]
    [InlineData("busybox")]
    public async Task A_hypervisors_own_start_is_nobodys_wish(string shell)
    {
        host.Manage([.. Mail.Libvirt(""), Mail.Proxmox("")]);
        host.Write("etc/libvirt/qemu/autostart/mail.xml", "");
        host.Write("run/libvirt/qemu/autostarted", "");
        const string said = "ActorHa starts mail by itself, where it belongs; if it was stopped: actorha vm start mail\n";
        Assert.Equal((1, said), await host.LibvirtAsync(shell, "mail"));
        Assert.Equal((1, said), await host.ProxmoxItselfAsync(shell, "101", "startall"));
        Assert.Equal((1, said), await host.ProxmoxItselfAsync(shell, "101", "vzdump"));
        Assert.Null(await host.PassedOnAsync(expected: false));
        File.SetLastWriteTimeUtc(host.At("run/libvirt/qemu/autostarted"), DateTime.UtcNow.AddHours(-1));
        Assert.Equal((1, PassedOn), await host.LibvirtAsync(shell, "mail"));
    }

    [NeedsTheory("dash busybox setsid")]
    [InlineData("dash")]
    [InlineData("busybox")]
    public async Task A_start_that_is_passed_on_outlives_the_task_of_qm(string shell)
    {
        host.Manage(Mail.Proxmox());
        host.Program("actorha", "cd \"${0%/bin/*}\" || exit\nuntil [ -e ended ]; do sleep 0.05; done\necho \"$@\" > new; mv new asked");
        Assert.StartsWith(PassedOn, (await host.ProxmoxTaskAsync(shell, "101")).Said, StringComparison.Ordinal);
        host.Write("ended", "");
        Assert.Equal("--timeout 10s vm start mail\n", await host.PassedOnAsync());
    }

    [NeedsTheory("dash busybox")]
    [InlineData("dash")]
    [InlineData("busybox")]
    public async Task Proxmox_is_answered_by_the_epoch_in_the_environment(string shell)
    {
        host.Manage(Mail.Proxmox());
        Assert.Equal((1, PassedOn), await host.ProxmoxAsync(shell, "101"));
        Assert.StartsWith("proxmox: ", await host.PassedOnAsync(), StringComparison.Ordinal);
        host.Permit("proxmox", "101", "8");
        var ours = ("ACTORHA_EPOCH", "8");
        Assert.Equal((0, ""), await host.ProxmoxAsync(shell, "101", environment: ours));
        Assert.Equal((0, ""), await host.ProxmoxAsync(shell, "101", environment: [ours, ("PVE_MIGRATED_FROM", "rainbowdash")]));
        Assert.Equal(1, (await host.ProxmoxAsync(shell, "101", environment: ("ACTORHA_EPOCH", "7"))).Code);
        Assert.Equal((0, ""), await host.ProxmoxAsync(shell, "102"));
        foreach (var phase in new[] { "post-start", "pre-stop", "post-stop" })
            Assert.Equal((0, ""), await host.ProxmoxAsync(shell, "101", phase));
    }

    [NeedsTheory("dash busybox")]
    [InlineData("dash")]
    [InlineData("busybox")]
    public async Task What_was_asked_before_is_asked_still(string shell)
    {
        host.Manage(Mail.Proxmox());
        host.Program("gpu", "echo \"$@\"; exit 3");
        host.Write("etc/pve/actorha/hookscripts/101", $"local:snippets/gpu\n{host.At("bin/gpu")}\n");
        Assert.Equal((1, PassedOn), await host.ProxmoxAsync(shell, "101"));
        Assert.Equal((3, "101 post-stop\n"), await host.ProxmoxAsync(shell, "101", "post-stop"));
        host.Permit("proxmox", "101", "8");
        Assert.Equal((3, "101 pre-start\n"), await host.ProxmoxAsync(shell, "101", environment: ("ACTORHA_EPOCH", "8")));
    }

    [NeedsTheory("dash busybox")]
    [InlineData("dash")]
    [InlineData("busybox")]
    public async Task An_agent_that_is_away_is_asked_again_but_not_for_ever(string shell)
    {
        host.Manage(Mail.Libvirt());
        host.Program("actorha", $"echo >> '{host.At("tries").Replace("'", "'\\''")}'; exit 3");
        Assert.Equal((1, PassedOn), await host.LibvirtAsync(shell, "mail"));
        for (var i = 0; i < 3000 && Tries() < 6; i++) await Task.Delay(10);
        await Task.Delay(300);
        Assert.Equal(6, Tries());

        int Tries() => File.Exists(host.At("tries")) ? File.ReadAllLines(host.At("tries")).Length : 0;
    }
}

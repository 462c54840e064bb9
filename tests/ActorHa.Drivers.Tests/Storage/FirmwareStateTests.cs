using System.Text.Json;
using ActorHa.Drivers.Storage;
using ActorHa.Testing;

namespace ActorHa.Drivers.Tests.Storage;

/// <summary>A guest whose image is on NFS stays on its host for as long as its UEFI variables or its TPM's state are local.</summary>
public sealed class FirmwareStateTests
{
    private const string Uuid = "5b0c7a52-0f0e-4b7b-9c55-3f1f6f0a1c11", Image = "/srv/vms/mail.qcow2";
    private const string Variables = "/var/lib/libvirt/qemu/nvram", Store = $"{Variables}/mail_VARS.fd";
    private const string Tpms = "/var/lib/libvirt/swtpm", Tpm = $"{Tpms}/{Uuid}";
    private const string Uefi = $"<os><nvram template='/usr/share/OVMF/OVMF_VARS_4M.fd'>{Store}</nvram></os>";
    private const string EmulatedTpm = "<tpm model='tpm-crb'><backend type='emulator' version='2.0'/></tpm>";

    [NeedsTheory]
    [InlineData(Uefi, "", Store, "UEFI variables")]
    [InlineData($"<os><varstore path='{Store}'/></os>", "", Store, "UEFI variables")]
    [InlineData("<os firmware='efi'/>", "", Variables, "UEFI variables")]
    [InlineData("", EmulatedTpm, Tpm, "TPM state")]
    [InlineData("", "<tpm><backend type='emulator'><source type='dir' path='/tpm/mail'/></backend></tpm>", "/tpm/mail", "TPM state")]
    public async Task A_domain_stays_while_its_state_is_local_and_fails_over_once_that_is_shared(
        string os, string device, string state, string content)
    {
        var site = Site(new(), os, device);
        site.Owner.Paths[state] = state;
        await StaysAsync(site, $"{state} holds its {content} in a local folder");

        // An earlier failover has left state there.
        site.Survivor.Paths[state] = state;
        await StaysAsync(site, $"{state} holds its {content} in a local folder");

        foreach (var host in site.Hosts) host.HasShare(Path.GetDirectoryName(state)!);
        await FailsOverAsync(site);
    }

    [NeedsTheory]
    [InlineData($"-drive if=pflash,file={Store}")]
    [InlineData($"-machine q35,pflash1=v -blockdev raw,node-name=v,file=f -blockdev file,node-name=f,filename={Store}")]
    public async Task So_does_a_plain_qemu_whose_read_only_firmware_may_stay_local(string flash)
    {
        var site = Site(new());
        var arguments = JsonSerializer.Serialize($"-hda {Image} -drive if=pflash,readonly=on,file=/usr/CODE.fd {flash}".Split(' '));
        site.Disks = _ => VmStorageParts.Of(ScriptedHost.Vm, "qemu", arguments, () => []);
        foreach (var host in site.Hosts) host.Paths[Store] = Store;
        await StaysAsync(site, $"{Store} holds its UEFI variables in a local folder");

        foreach (var host in site.Hosts) host.HasShare(Variables);
        await FailsOverAsync(site);
    }

    [NeedsTheory]
    [InlineData("<os><loader type='pflash' stateless='yes'>/usr/OVMF.fd</loader></os>", "")]
    [InlineData("<os firmware='bios'/>", "<tpm><backend type='passthrough'/></tpm>")]
    public Task Firmware_without_state_is_no_obstacle(string os, string device) => FailsOverAsync(Site(new(), os, device));

    [NeedsFact]
    public async Task A_stopped_domain_that_was_just_added_starts_only_on_the_host_that_had_it()
    {
        var site = Site(new(hasRun: false), Uefi);
        site.Owner.Paths[Store] = Store;
        await StaysAsync(site, $"{Store} holds its UEFI variables in a local folder");
    }

    [NeedsFact]
    public async Task A_stopped_domain_that_both_hosts_had_starts_only_where_an_operator_says()
    {
        var site = Site(new(hasRun: false) { IsDefinedOnBoth = true }, Uefi);
        foreach (var host in site.Hosts) host.Paths[Store] = Store;
        await site.WarningAsync();
        Assert.All(site.Hosts, host => Assert.Contains("--use-copy-on HOST", site.ObstacleOn(host), StringComparison.Ordinal));

        site.UseCopyOn(site.Survivor);
        await site.WarningAsync();
        Assert.Null(site.ObstacleOn(site.Survivor));
        Assert.Null(await site.RefusalAsync(site.Survivor));
        Assert.NotNull(site.ObstacleOn(site.Owner));
    }

    [NeedsFact]
    public async Task A_stopped_domain_that_both_hosts_had_needs_no_operator_if_its_state_is_shared()
    {
        var site = Site(new(hasRun: false) { IsDefinedOnBoth = true }, Uefi);
        foreach (var host in site.Hosts)
        {
            host.Paths[Store] = Store;
            host.HasShare(Variables);
        }

        await FailsOverAsync(site);
        Assert.Null(site.ObstacleOn(site.Owner));
    }

    [NeedsFact]
    public async Task An_operator_can_let_it_fail_over_with_other_variables()
    {
        var site = Site(new(Store), Uefi);
        site.Owner.Paths[Store] = Store;
        await FailsOverAsync(site);
    }

    [NeedsFact]
    public async Task A_survivor_whose_share_is_not_mounted_or_lacks_the_state_is_named_and_refused()
    {
        var site = Site(new(), Uefi);
        site.Owner.Paths[Store] = Store;
        site.Owner.HasShare(Variables);
        site.Survivor.Files["/etc/fstab"] = $"nas:{Variables} {Variables} nfs hard,_netdev 0 0";
        await StaysAsync(site, $"the share at {Variables} (it is not mounted)");

        site.Survivor.HasShare(Variables);
        await StaysAsync(site, $"west lacks the disk {Store}");
    }

    [NeedsFact]
    public async Task The_look_before_a_guest_is_added_names_both_and_says_how_to_share_them()
    {
        var site = Site(new(), Uefi, EmulatedTpm);
        var doubts = (await site.Owner.LookAsync(site.Disks(site.Owner))).Doubts;
        Assert.Equal([Store, Tpm], doubts.Select(doubt => doubt.Name));
        Assert.All(doubts, doubt => Assert.Contains("copy that folder to shared storage", doubt.Remedy, StringComparison.Ordinal));
    }

    private static TwoHosts Site(TwoHosts site, string os = "", string device = "")
    {
        var disk = $"<disk type='file'><source file='{Image}'/></disk>";
        site.HasDefinition($"<domain type='kvm'><uuid>{Uuid}</uuid>{os}<devices>{disk}{device}</devices></domain>");
        foreach (var host in site.Hosts)
        {
            host.HasShare("/srv/vms");
            host.Paths[Image] = Image;
        }

        return site;
    }

    private static async Task StaysAsync(TwoHosts site, string why)
    {
        Assert.Contains(why, await site.WarningAsync(), StringComparison.Ordinal);
        Assert.Contains(why, await site.RefusalAsync(site.Survivor), StringComparison.Ordinal);
        Assert.Null(await site.RefusalAsync(site.Owner));
    }

    private static async Task FailsOverAsync(TwoHosts site)
    {
        Assert.Null(await site.WarningAsync());
        Assert.Null(await site.RefusalAsync(site.Survivor));
    }
}

namespace ActorHa.Drivers.Tests.Libvirt;

/// <summary>Definitions of domains, as people have them.</summary>
internal static class Domain
{
    /// <summary>A machine without a guest: ready at once, with nothing to do.</summary>
    public static string Empty(string devices = "", string more = "") => $"""
        <domain type='qemu'>
          <name>as-it-was-called</name>
          <memory unit='MiB'>64</memory>
          <vcpu>1</vcpu>
          <os><type arch='x86_64' machine='q35'>hvm</type></os>
          <features><acpi/></features>
          <devices>
            <emulator>/usr/bin/qemu-system-x86_64</emulator>
            <controller type='usb' model='none'/>
            <memballoon model='none'/>
            {devices}
          </devices>
          {more}
        </domain>
        """;

    public static string Disk(string path) =>
        $"<disk type='file' device='disk'><driver name='qemu' type='raw'/><source file='{path}'/><target dev='vda' bus='virtio'/></disk>";

    public static string Qcow2(string path, string more = "") => $"""
        <disk type='file' device='disk'>
          <driver name='qemu' type='qcow2'/><source file='{path}'/><target dev='vda' bus='virtio'/>{more}
        </disk>
        """;

    /// <summary>The guest of <c>ops/build-guest</c>.</summary>
    public static string Guest(string kernel, string disk, string serial) => $$"""
        <domain type='qemu'>
          <memory unit='MiB'>96</memory>
          <vcpu>1</vcpu>
          <os>
            <type arch='x86_64' machine='q35'>hvm</type>
            <kernel>{{kernel}}/kernel</kernel>
            <initrd>{{kernel}}/initrd.gz</initrd>
            <cmdline>console=ttyS0 quiet panic=-1 nokaslr cryptomgr.notests ah.vm={vm} ah.host={host} ah.epoch={epoch}</cmdline>
          </os>
          <features><acpi/></features>
          <devices>
            <emulator>/usr/bin/qemu-system-x86_64</emulator>
            <controller type='usb' model='none'/>
            <memballoon model='none'/>
            {{Disk(disk)}}
            <serial type='file'><source path='{{serial}}'/></serial>
          </devices>
        </domain>
        """;
}

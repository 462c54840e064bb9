namespace ActorHa.Lab.Benches;

/// <summary>A domain like the lab's others that is migrated by <c>virsh migrate --live</c> alone, from QEMU to QEMU over TCP.</summary>
internal sealed class LibvirtOwnMigration(LabClient lab, LabPaths paths) : IOwnMigration
{
    /// <inheritdoc/>
    public async Task StartAsync(string host)
    {
        var image = Path.Combine(paths.Shared, $"{IOwnMigration.Vm}.img");
        await File.WriteAllBytesAsync(image, new byte[1 << 20]);
        LibvirtFiles.AllowQemu(image);
        var file = Path.Combine(paths.Shared, $"{IOwnMigration.Vm}.xml");
        var xml = LibvirtFiles.Domain(paths)
            .Replace("<vcpu>", "<name>{vm}</name><vcpu>")
            .Replace("{vm}", IOwnMigration.Vm)
            .Replace("{host}", host)
            .Replace("{epoch}", "1");
        await File.WriteAllTextAsync(file, xml);
        await lab.AskAsync("inside", [host, "virsh", "-c", "qemu:///system", "create", file]);
    }

    /// <inheritdoc/>
    public Task MigrateAsync(string from, string to) => lab.AskAsync(
        "inside", [from, "virsh", "-c", "qemu:///system", "migrate", "--live", IOwnMigration.Vm, LibvirtFiles.UriOf(paths, to)]);
}

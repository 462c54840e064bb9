namespace ActorHa.ProxmoxStandIn.Machines;

/// <summary>
/// A live migration, by QEMU's own copy. The order is the one measured on qemu-server 9.2.6: lock, the target's QEMU, the copy, the
/// configuration moves, the source's QEMU ends, unlock.
/// </summary>
internal sealed class Migrating(StandInNode node, string id)
{
    /// <summary>Where the target's QEMU waits. The real one has a socket on each node, and a tunnel between them.</summary>
    internal static string Address(StandInNode node, string id) => $"unix:{Path.Combine(node.Store, $"{id}.migrate")}";

    internal void Migrate(string target)
    {
        var configuration = Configuration.Read(node, id);
        if (configuration["lock"] is { } held) throw new PveException($"VM is locked ({held})");
        configuration.Set("lock", "migrate");
        configuration.Write();
        There(target, "start", id, "--skiplock", "--migratedfrom", node.Name, "--stateuri", "unix");
        var vm = new Machine(node, id);
        vm.DropEmptyDisk();
        vm.Ask("migrate", $$"""{"uri":"{{Address(node, id)}}"}""");
        string? Status() => vm.Ask("query-migrate")?.GetProperty("status").GetString();
        while (Status() is "setup" or "active" or "device") Thread.Sleep(50);
        if (Status() != "completed") throw new PveException($"migration aborted: {vm.Ask("query-migrate")}");
        File.Move(PathOn(node.Name), PathOn(target), overwrite: true);
        There(target, "resume", id, "--skiplock", "--nocheck");
        vm.Ask("quit");
        vm.HasEndedWithin(TimeSpan.FromSeconds(60));
        vm.CleanUp();
        There(target, "unlock", id);
    }

    private string PathOn(string name) => Path.Combine(node.Mount, "nodes", name, "qemu-server", $"{id}.conf");

    private void There(string target, params string[] words)
    {
        if (Ssh.Run(node with { Name = target }, ["qm", .. words]) is { Code: not 0 } failed) throw new PveException(failed.Said);
    }
}

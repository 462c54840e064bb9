using ActorHa.Hooks;
using ActorHa.Lab;

namespace ActorHa.Site.Tests;

/// <summary>A Proxmox VE site whose VMs call ActorHa's real hook, and whose <c>qm</c> takes time to load.</summary>
public class ProxmoxHookedSite : ProxmoxSite
{
    protected override int LoadMs => 200;

    protected override string MoreSettings => "hookscript: local:snippets/actorha-hook\n";

    /// <summary>The command <c>actorha</c>.</summary>
    public static string[] Actorha => ["/usr/bin/env", "dotnet", Path.Combine(Needs.Artifacts!, "actorha.dll")];

    /// <summary>The cluster's <c>storage.cfg</c>.</summary>
    public string StorageConfiguration => Path.Combine(Home, "store", "tree", "storage.cfg");

    /// <summary>Tells the storage <c>local</c> where this host's hook is: the target of an offline move looks for it first.</summary>
    public void DeclareSnippetsOf(string host) =>
        File.WriteAllText(StorageConfiguration, $"dir: local\n\tpath {Home}\n\tcontent-dirs snippets={host}\n");

    /// <summary>Puts a copy of the hook into a folder that both hosts see, so that neither reports it as missing.</summary>
    public void ShareSnippets(string folder)
    {
        var snippets = Directory.CreateDirectory(Path.Combine(folder, "snippets")).FullName;
        File.Copy(Path.Combine(Node(Hosts[0]).Snippets, "actorha-hook"), Path.Combine(snippets, "actorha-hook"), overwrite: true);
        File.WriteAllText(StorageConfiguration, $"dir: local\n\tpath {folder}\n\ndir: nas\n\tpath {folder}\n\tshared 1\n");
    }

    /// <summary>Sets <c>bwlimit</c> for migrations in KiB/s, or removes it.</summary>
    public void LimitMigrations(int? limit) =>
        File.WriteAllText(Path.Combine(Home, "store", "tree", "datacenter.cfg"), limit is null ? "" : $"bwlimit: migration={limit}\n");

    /// <summary>Where and under which number the guest last booted.</summary>
    public string BootOf(string vm) => File.ReadAllText(Node(Hosts[0]).LastBootOf(IdOf(vm)));

    /// <summary>Rewrites a VM's configuration.</summary>
    public void Edit(string vm, Func<string, string> change)
    {
        var file = Node(Hosts[0]).ConfigurationOf(IdOf(vm), NodeOf(vm)!);
        File.WriteAllText($"{file}.new", change(File.ReadAllText(file)));
        File.Move($"{file}.new", file, overwrite: true);
    }

    protected override SiteDescription Describe(SiteDescription site)
    {
        var described = base.Describe(site);
        foreach (var host in Hosts)
        {
            var list = ManagedVmList.FolderIn(Path.Combine(Paths.Disk(host), "actorha"));
            var settings = new HookSettings("proxmox", list, $"/run/actorha/vms/{StartPermits.Folder}", "/run/actorha/agent.sock", Actorha);
            var hook = Path.Combine(Node(host).Snippets, "actorha-hook");
            File.WriteAllText(hook, HookScript.Text(settings));
            if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(hook, (UnixFileMode)0b111_101_101);
        }
        return described;
    }
}

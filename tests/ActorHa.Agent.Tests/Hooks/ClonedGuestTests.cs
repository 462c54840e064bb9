using ActorHa.Hooks;
using ActorHa.Testing;

namespace ActorHa.Agent.Tests.Hooks;

/// <summary>A clone of a managed guest names ActorHa's hookscript, and must not lose the script of its owner.</summary>
public sealed class ClonedGuestTests : IDisposable
{
    private const string Hook = "hookscript: local:snippets/actorha-hook\n";

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("actorha-hook-");
    private readonly List<string> _calls = [];
    private readonly LocalMachine _host;

    public ClonedGuestTests()
    {
        _host = new LocalMachine(_root.FullName, (_, words) =>
        {
            _calls.Add(string.Join(' ', words));
            return null;
        });
        Write("storage.cfg", "dir: local\n\tpath /var/lib/vz\n\tcontent snippets\n");
        Write("actorha/hookscripts/101", "local:snippets/own\n/var/lib/vz/snippets/own\n");
    }

    public void Dispose() => _root.Delete(recursive: true);

    [NeedsFact]
    public void A_clone_that_is_not_added_gets_the_script_of_its_source()
    {
        Vm("101");
        Manage("101");
        Vm("110");
        Manage("101");
        Assert.Equal(["set 110 --hookscript local:snippets/own"], _calls);
    }

    [NeedsFact]
    public void An_added_clone_of_a_vm_keeps_that_script() => KeepsTheScript(Vm);

    [NeedsFact]
    public void An_added_clone_of_a_container_keeps_that_script() => KeepsTheScript(Container);

    [NeedsFact]
    public void A_similar_guest_that_an_older_version_has_left_without_a_note_gets_no_script()
    {
        Container("101");
        Container("110");
        Manage("101", "110");
        Manage("101");
        Assert.Equal(["set 110 --delete hookscript"], _calls);
    }

    [NeedsFact]
    public void Vms_without_a_creation_time_are_not_taken_for_clones_of_each_other()
    {
        Write("qemu-server/101.conf", $"{Hook}meta: {Identity("101")}\n");
        Manage("101");
        Write("qemu-server/110.conf", $"{Hook}meta: {Identity("110")}\n");
        Manage("101");
        Assert.Equal(["set 110 --delete hookscript"], _calls);
    }

    [NeedsFact]
    public void Of_two_hookscripts_in_a_file_the_last_counts_as_in_Proxmox()
    {
        Write("qemu-server/101.conf", "hookscript: local:snippets/actorha-hook\nhookscript: local:snippets/own\n");
        Manage("101");
        Assert.Contains("set 101 --hookscript local:snippets/actorha-hook", _calls);
    }

    private void KeepsTheScript(Action<string> create)
    {
        create("101");
        Manage("101");
        create("110");
        Manage("101", "110");
        Assert.Equal(_host.At("/var/lib/vz/snippets/own"), File.ReadAllLines(_host.At("/etc/pve/actorha/hookscripts/110"))[1]);
        Manage("101");
        Assert.Equal(["set 110 --hookscript local:snippets/own"], _calls);
    }

    /// <summary>Does what the agent does when the managed guests have changed.</summary>
    private void Manage(params string[] ids)
    {
        var (hook, list) = (new ProxmoxHook(_host), _host.At("/list"));
        new ManagedVmList(list).Write(ids.Select(id => new ManagedVm("proxmox", id, $"vm{id}", "", "a")), _ => true);
        if (!hook.Look(list).IsInstalled) hook.On(new HookSettings("proxmox", list, "/permits", "/socket", ["actorha"]), []);
        if (hook.Look(list).IsToFinish) hook.Finish(list);
    }

    /// <summary>From Proxmox VE 9.3 on, each guest has these members of <c>meta</c> for itself.</summary>
    private static string Identity(string id) => $"rtime=1796000000{id},uid=guest{id}";

    private void Vm(string id) => Write($"qemu-server/{id}.conf", $"{Hook}meta: ctime=17,{Identity(id)}\nsmbios1: uuid={Guid.NewGuid()}\n");

    private void Container(string id) =>
        Write($"lxc/{id}.conf", $"{Hook}hostname: web{id}\nmemory: 512\nmeta: {Identity(id)}\nrootfs: nas:vm-{id}-disk-0\n");

    private void Write(string name, string text)
    {
        var file = _host.At($"/etc/pve/{name}");
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        File.WriteAllText(file, text);
    }
}

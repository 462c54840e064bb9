using System.Diagnostics;
using ActorHa.Configuration.Proxmox;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors;
using ActorHa.Drivers.Hypervisors.Proxmox;
using ActorHa.Drivers.Hypervisors.Qemu;

namespace ActorHa.Drivers.Tests.Proxmox;

/// <summary>
/// The node hostb in a plain directory, with shell scripts as its programs. A volume is a file that lists its snapshots. At first hosta,
/// which is off, has one VM with two disks, and its last run has sent only the first. Each volume takes 10 bytes, and a pool called
/// <c>usb</c> is suspended.
/// </summary>
internal sealed class ScriptedZfsNode
{
    private const string Script = """
        #!/bin/bash
        cd "${0%/*}"
        call="${0##*/} $*"
        [ "$1" = list ] || echo "$call" >>calls
        if [ -e "fails-$1" ]; then cat "fails-$1" >&2; rm "fails-$1"; exit 1; fi
        shopt -s nullglob
        case $call in
          'zfs list'*usb) echo "cannot open 'usb': pool I/O is currently suspended" >&2; exit 1 ;;
          'zfs list'*name,guid*) for s in "${@:7}"; do printf '%s\tguid of %s\n' "$s" "${s#*@}"; done ;;
          'zfs list'*snapshot*'-s createtxg'*) for v in tank/*; do sed "s|^|$v@|" "$v"; done ;;
          'zfs list'*)
            [ -d tank ] || { echo "cannot open 'tank': dataset does not exist" >&2; exit 1; }
            printf 'tank\t-\t%s\t%s\t0\t-\t1\t-\n' "$(<used)" "$(<available)"
            for v in tank/*; do
              copy=$(sed -n "s|^$v ||p" copied)
              printf '%s\t100\t10\t0\t0\t%s\t%s\t%s\n' "$v" "$(grep -x "$v" own-keys || echo -)" "guid of $v" "${copy:--}"
            done | sed '/subvol/s/\t100/\t-/' ;;
          'zfs set actorha:copy='*) echo "${3/copying/kept} ${2#*=}" >>copied ;;
          'zfs snapshot'*) for s in "${@:2}"; do echo "${s#*@}" >>"${s%@*}"; done ;;
          'zfs hold'*) printf '%s\n' "${@:3}" >>held ;;
          'zfs release'*) grep -qx "$3" held || { echo 'no such tag on this dataset' >&2; exit 1; }; sed -i "\|^$3\$|d" held ;;
          'zfs destroy -d'*) grep -qx "$3" held || sed -i "/${3#*@}/d" "${3%@*}" ;;
          'zfs rollback'*) ! grep -q "^${3%@*}@" held && sed -i "/${3#*@}/q" "${3%@*}" ;;
          'zfs create'*) touch "$4" ;;
          'zfs rename'*) mv "$2" "$3" ;;
          'zfs destroy'*) rm "$3" ;;
          'zfs get'*written@*) cat written ;;
          'zfs send'*) cat "${4%@*}" ;;
          'zfs recv -u'*) cat >"$5"; . ./after-receiving ;;
          'zfs recv'*) echo receiving; read ;;
          'pvesm import'*) "$PWD/zfs" recv -F -- "${2/://}" || { sleep 0.3; "$PWD/zfs" rollback -r "${2/://}@$3"; } ;;
          'pvesr run'*) for v in tank/*; do echo "__replicate_$3_300__" >>"$v"; done ;;
          'pvesr disable'*) sed -i "/: $2/a\ disable 1" pve/replication.cfg ;;
          'qm migrate'* | 'pct migrate'*) f=(pve/nodes/hostb/*/$2.conf); mv $f ${f/hostb/hosta}; sed -i s/hostb/hosta/ pve/.vmlist ;;
        esac
        """;

    private static readonly VmName Vm = new("mail");
    private readonly string _root = Directory.CreateTempSubdirectory("ah-zfs-").FullName;
    private readonly List<HostHypervisor> _agents = [];

    public ScriptedZfsNode()
    {
        foreach (var program in (string[])["zfs", "pvesm", "pvesr", "qm", "pct"])
        {
            Write(program, Script);
            if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(At(program), (UnixFileMode)0b111_000_000);
        }
        Write("calls", "");
        Write("held", "");
        Write("available", "1000");
        Write("used", "0");
        Write("written", "4096\n");
        Write("own-keys", "");
        Write("copied", "");
        Write("after-receiving", "");
        Write("pve/storage.cfg", "zfspool: tank\n\tpool tank\nnfs: nas\nlvmthin: thin\n");
        Write("pve/replication.cfg", "local: ID-0\n\ttarget hostb\n\tsource hosta\n");
        Write("pve/.members", """{"nodelist": {"hosta": {"online": 0}, "hostb": {"online": 1}}}""");
        Write("tank/vm-ID-disk-0", "__replicate_ID-0_100__\n__replicate_ID-0_200__\n");
        Write("tank/vm-ID-disk-1", "__replicate_ID-0_100__\n");
        Configure("hosta");
    }

    /// <summary>The VM's number, which is nobody else's on this machine. Names and texts say ID for it.</summary>
    public string Id { get; } = $"{Random.Shared.Next(100_000, 99_999_999)}";

    public ProxmoxGuestKind Kind { get; set; } = ProxmoxGuestKind.Vm;

    /// <summary>How long a step waits for anything.</summary>
    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(60);

    /// <summary>All calls except lists, and those for holds.</summary>
    public string[] Calls =>
        [.. File.ReadAllLines(At("calls")).Where(call => !call.Contains("@actorha-hold-", StringComparison.Ordinal)).Select(Plain)];

    /// <summary>The volume of each held snapshot.</summary>
    public string[] Held => [.. File.ReadAllLines(At("held")).Select(snapshot => Plain(snapshot.Split('/', '@')[1]))];

    public string[] Volumes => [.. Directory.GetFiles(At("tank")).Select(f => Plain(Path.GetFileName(f))).Order(StringComparer.Ordinal)];

    public bool HasVm => File.Exists(At($"pve/nodes/hostb/{Kind.Folder}/ID.conf"));

    /// <summary>The VM's file on hostb.</summary>
    public string VmFile => Plain(File.ReadAllText(At($"pve/nodes/hostb/{Kind.Folder}/ID.conf")));

    public string At(string name) => Path.Combine(_root, Real(name));

    public void Write(string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(At(name))!);
        File.WriteAllText(At(name), Real(text));
    }

    /// <summary>Puts the VM on a node.</summary>
    public void Configure(string home, string more = "")
    {
        foreach (var node in (string[])["hosta", "hostb"])
        {
            var file = $"pve/nodes/{node}/{Kind.Folder}/ID.conf";
            var disks = Kind == ProxmoxGuestKind.Vm ? "scsi0: tank:vm-ID-disk-0,size=1G\nefidisk0: tank:base-9-disk-0/vm-ID-disk-1\n" : "";
            Write(file, $"{disks}{more}\n");
            if (node != home) File.Delete(At(file));
        }
        Write("pve/.vmlist", $$"""{"ids": {"ID": {"node": "{{home}}", "type": "{{Kind.Type}}"} } }""");
    }

    /// <summary>A receive that waits until its input is closed. It is then rolled back to the first snapshot.</summary>
    public Process Receive(string volume)
    {
        var start = new ProcessStartInfo(At("pvesm"), ["import", Real(volume), Real("__replicate_ID-0_100__")]);
        start.RedirectStandardInput = start.RedirectStandardOutput = true;
        var import = Process.Start(start)!;
        Assert.Equal("receiving", import.StandardOutput.ReadLine());
        return import;
    }

    public async Task<ReplicationFacts> LookAsync(int descriptions = 2) =>
        await (await AgentAsync(descriptions)).LookAtReplicationAsync(Vm, new(Kind.Driver, Id), default);

    /// <summary>Two looks of the same agent.</summary>
    public async Task<ReplicationFacts[]> LookTwiceAsync(Action between)
    {
        var first = await LookAsync();
        between();
        return [first, await _agents[^1].LookAtReplicationAsync(Vm, new(Kind.Driver, Id), default)];
    }

    public async Task<ReplicationFacts> LookAtAsync(string id) =>
        await (await AgentAsync(2)).LookAtReplicationAsync(Vm, new(Kind.Driver, id), default);

    public async Task<ReplicationAnswer> DoAsync(ReplicationStep step, int descriptions = 2, CancellationToken cancel = default) =>
        await (await AgentAsync(descriptions)).ReplicateAsync(Vm, new(1, step, Kind.Driver, Id), cancel);

    /// <summary>Notes that a start of the VM has failed on this host with that output, as the driver does.</summary>
    public void NoteFailedStart(string output)
    {
        var hardware = new ProxmoxHardware(new(At("pve"), new("hostb")), new() { Qm = At("qm"), HostRoot = _root });
        new RefusedStarts(At("vms")).Note(new(Kind.Driver, Id), output, () => hardware.StartConditions(Id));
    }

    public async Task HoldAsync() => await (await AgentAsync(2)).HoldDisksAsync(new(Kind.Driver, Id), default);

    public async Task EndHoldsAsync(bool isNeeded) => await (await AgentAsync(2)).EndHoldsAsync(id => isNeeded && id == Id, default);

    public async Task RemoveAsync()
    {
        foreach (var agent in _agents) await agent.DisposeAsync();
        Directory.Delete(_root, recursive: true);
    }

    /// <summary>A new one, which has described its VMs so often. After two times it trusts the cluster's files.</summary>
    private async Task<HostHypervisor> AgentAsync(int descriptions)
    {
        var programs = new ProxmoxOptions { Qm = At("qm"), Pvecm = At("pvecm"), Pvesr = At("pvesr"), Zfs = At("zfs") };
        var agent = new HostHypervisor(new HypervisorOptions
        {
            Qemu = new QemuOptions { Host = new("hostb"), RuntimeDirectory = At("vms"), UseScopes = false },
            Proxmox = programs with { Directory = At("pve"), HostRoot = _root, RuntimeDirectory = At("run"), WriteTimeout = Timeout },
        });
        _agents.Add(agent);
        agent.Know(new Dictionary<MemberName, bool> { [new("hosta")] = false, [new("hostb")] = false });
        agent.Know(new Dictionary<VmName, Ports.VmDefinition> { [Vm] = new(Kind.Driver, Id) });
        for (var i = 0; i < descriptions; i++) await agent.DescribeAsync(default);
        return agent;
    }

    private string Real(string text) => text.Replace("ID", Id, StringComparison.Ordinal);

    public string Plain(string text) => text.Replace(Id, "ID", StringComparison.Ordinal);
}

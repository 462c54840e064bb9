using ActorHa.Configuration.Proxmox;
using ActorHa.Core;
using ActorHa.Hocon;
using ActorHa.Ports.Api;

namespace ActorHa.Import;

/// <summary>Turns the files of unmanaged guests into entries of <c>cluster.vms</c>, with the checks of <c>actorha import</c>.</summary>
/// <param name="config">The configuration in force.</param>
internal sealed class GuestImport(ClusterConfig config) : IDisposable
{
    /// <summary>Only its owner can read this folder, because a domain's definition may hold passwords.</summary>
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorha-");
    private readonly Dictionary<ListedGuestDto, List<string>> _files = [];
    private readonly Dictionary<ListedGuestDto, VmDraft> _drafts = [];

    /// <summary>Takes a guest's files, and returns what a person should know before it is added.</summary>
    /// <exception cref="HoconException">The guest cannot be added.</exception>
    public List<string> Check(ListedGuestDto guest, GuestFilesDto source)
    {
        var kind = ProxmoxGuestKind.Of(guest.Driver);
        var home = Path.Combine(_folder.FullName, kind is not null ? "pve" : $"{_files.Count}") + Path.DirectorySeparatorChar;
        _files[guest] = [];
        foreach (var (name, text) in source.Files)
        {
            var path = Path.GetFullPath(name, home);
            if (!path.StartsWith(home, StringComparison.Ordinal)) throw ImportError.Of(name, "a path outside its folder", "a file's name");
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, text);
            _files[guest].Add(path);
        }

        if (kind is not null) CheckProxmox(guest, kind.ResourceOf(guest.Id));
        var (report, secrets) = (new ImportReport(), new ImportedSecretFiles(null));
        if (Read([guest], report, secrets).Vms is not [var vm, ..])
            throw ImportError.Of(guest.Id, report.Findings[^1].Text, "a QEMU guest");
        if (kind == ProxmoxGuestKind.Vm) CheckSize(guest, vm);
        _drafts[guest] = vm;
        var warnings = report.Findings.Where(finding => finding.Fate == ImportFindingKind.Unsafe).Select(finding => finding.Text);
        return [.. warnings, .. secrets.Count > 0 ? [$"{guest.Name}: passwords in its definition are left out"] : Array.Empty<string>()];
    }

    /// <summary>The entries for checked guests, and the names that they get.</summary>
    public (string Text, Dictionary<ListedGuestDto, string> Names) Entries(IReadOnlyList<ListedGuestDto> guests)
    {
        var draft = Read(guests, new ImportReport(), new ImportedSecretFiles(null));
        var vms = draft.Vms.ToDictionary(vm => (vm.Driver, vm.Source));
        foreach (var guest in guests)
            if (vms[(guest.Driver, guest.Id)] is { Placement.Hosts: null } bound) bound.Placement = new([guest.Host!], false);
        return (new ClusterDraftPrinter("")
            .PrintVmKeys(draft), guests.ToDictionary(guest => guest, guest => vms[(guest.Driver, guest.Id)].Name));
    }

    /// <summary>What the check of a guest has made of it.</summary>
    public VmDraft DraftOf(ListedGuestDto guest) => _drafts[guest];

    /// <summary>See <see cref="ClusterDraft.HasClearableMmp"/>.</summary>
    public bool HasClearableMmp(IReadOnlyList<ListedGuestDto> guests) =>
        Read(guests, new ImportReport(), new ImportedSecretFiles(null)).HasClearableMmp;

    public void Dispose() => _folder.Delete(recursive: true);

    /// <summary>The configuration does not hold the size of a Proxmox VM, so its reader cannot check this.</summary>
    private void CheckSize(ListedGuestDto guest, VmDraft vm)
    {
        var most = config.Hosts.Values.Max(host => host.MemoryMb);
        if (vm.MemoryMb > most)
            throw ImportError.Of(guest.Id, $"{vm.MemoryMb} MiB", $"at most {most} MiB", "no host has more, so it could never start");
    }

    private void CheckProxmox(ListedGuestDto guest, string resource)
    {
        var own = new ProxmoxFiles(_files[guest]);
        if (new ImportedProxmoxGuest(ImportFile.Read(own.Vms[0].Path), new ImportReport())["lock"] is { } held)
            throw ImportError.Of(guest.Id, $"the lock {held}", "none", "wait until its task has ended");
        if (own.Ha.SelectMany(path => ProxmoxSectionReader.Read(ImportFile.Read(path)))
            .Any(entry => $"{entry.Kind}:{entry.Id}" == resource))
            throw ImportError.Of(guest.Id, "a resource of Proxmox's HA", "none", $"run ha-manager remove {resource}");
    }

    private ClusterDraft Read(IReadOnlyList<ListedGuestDto> guests, ImportReport report, ImportedSecretFiles secrets)
    {
        var (draft, reader) = (new ClusterDraft(), new ImportFileReader());
        foreach (var host in config.Hosts.Keys) draft.AddHost(host.Value, new("", 1, 1));
        foreach (var vm in config.Vms.Keys) draft.VmNames.For(vm.Value);
        var paths = guests.SelectMany(guest => _files[guest].Select(path => (guest.Driver, path))).Distinct()
            .ToLookup(p => p.Driver, p => p.path);
        if (ProxmoxGuestKind.All.SelectMany(kind => paths[kind.Driver]).Distinct().ToList() is [_, ..] ofProxmox)
            new ProxmoxImport(reader, report, draft).Read(new ProxmoxFiles(ofProxmox));
        var domains = new LibvirtImport(report, secrets, draft);
        foreach (var path in paths["libvirt"]) domains.Read(reader.Read(path));
        return draft;
    }
}

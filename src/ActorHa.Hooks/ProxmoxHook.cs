using ActorHa.Configuration.Proxmox;
using static ActorHa.Hooks.ProxmoxHookPlaces;
using static ActorHa.Hooks.ProxmoxHookscripts;

namespace ActorHa.Hooks;

/// <summary>
/// Installs the hook as each managed VM's <c>hookscript</c>. Proxmox VE starts no VM whose script is missing, so the setting is made only
/// once every host has the file. A VM's previous script is recorded in a note in /etc/pve, and the hook calls it.
/// </summary>
public sealed class ProxmoxHook(LocalMachine host) : IHook
{
    /// <summary>A file among the notes. It says that every guest to which ActorHa has given its script has a note.</summary>
    private const string AllNoted = "all-noted";

    private static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(30);
    private readonly string _cluster = host.At("/etc/pve");
    private readonly ProxmoxGuests _guests = new(host.At("/etc/pve"));
    private readonly string _earlier = host.At("/etc/pve/actorha/hookscripts");

    private ProxmoxHookPlaces Places => new(host, _guests);

    /// <inheritdoc/>
    public string Driver => "proxmox";

    /// <inheritdoc/>
    public bool IsHere => Directory.Exists(_cluster);

    /// <summary>The storage on which the hook belongs.</summary>
    public string HomeStorage => Places.Home().Id;

    /// <inheritdoc/>
    public HookState Look(string? list)
    {
        var place = Places.Present();
        return Look(list, place) with { Storage = place.Id, Obstacle = place.IsDisabled ? CommandToEnable(place.Id) : null };
    }

    /// <inheritdoc/>
    public bool IsInUse() => Places.IsNamedByAGuest(Places.Present());

    /// <inheritdoc/>
    public bool IsSameAs(string? storage) => storage == Places.Present().Id;

    /// <inheritdoc/>
    public void MoveToLocalStorage(HookSettings settings)
    {
        var file = FileOn(Places.Home());
        if (!File.Exists(file)) Write(file, settings);
    }

    private HookState Look(string? list, ProxmoxStorage place)
    {
        var text = HookFileAccess.Read(FileOn(place));
        var vms = ManagedVmList.Count(list ?? HookScript.ListOf(text), Driver);
        if (text is null) return new HookState(Driver, false, false, vms, "no hook") { IsDeclined = IsTurnedOff() };
        if (HookScriptCheck.WhyNot(FileOn(place), text, list) is { } why)
            return new HookState(Driver, true, false, vms, why) { IsOutdated = HookScriptCheck.IsOutdated(text) };
        var used = HookScript.ListOf(text)!;
        var (come, left) = Changed(used, place);
        var detail = come.Count == 0 ? "" : $"{string.Join(", ", come)} do not use it yet";
        return new HookState(Driver, true, come.Count == 0, vms, detail)
        {
            IsToFinish = come.Count + left.Count > 0 || AreNotesIncomplete(used) || Unnoted(used).Any(),
        };
    }

    /// <inheritdoc/>
    public HookReport On(HookSettings settings, IReadOnlyList<string> without)
    {
        var place = Places.Present();
        var file = FileOn(place);
        if (HookFileAccess.Read(file) is { } there && !HookScript.IsOurs(there))
            return new HookReport([], [$"{file} is not ActorHa's hook: rename it"]);
        Write(file, settings);
        if (without.Count > 0 && !place.IsShared)
        {
            var others = string.Join(", ", without);
            return new HookReport([$"{file} is installed",
                $"VMs will use it once it is also installed on {others}: run actorha hook on there"], []);
        }

        // The list may be older than the cluster's configuration. Only the agent knows, so only it takes the hook from a VM.
        var rest = Finish(settings.List, mayGiveBack: false);
        return rest with { Done = [$"{file} is installed", .. rest.Done] };
    }

    /// <inheritdoc/>
    public HookReport Finish(string list) => Finish(list, mayGiveBack: true);

    private HookReport Finish(string list, bool mayGiveBack)
    {
        var done = new List<string>();
        var trouble = new List<string>();
        var place = Places.Present();
        // A hook that was disabled is not added to further VMs.
        if (HookScript.ListOf(HookFileAccess.Read(FileOn(place))) != list) return new HookReport([], []);
        if (AreNotesIncomplete(list) && CompleteNotes(list) is { } failure)
            return new HookReport([], [$"the guests' own hookscripts cannot be noted: {failure}"]);
        var (come, left) = Changed(list, place);
        foreach (var vm in come)
        {
            if (SetHookscript(vm, place) is { } why) trouble.Add($"VM {vm} does not use the hook yet: {why}");
            else done.Add($"VM {vm} now calls {FileOn(place)}");
        }

        foreach (var vm in Unnoted(list).ToList())
            if (Note(vm, InheritedBy(vm)) is { } why) trouble.Add($"the own hookscript of VM {vm} cannot be noted: {why}");
        foreach (var vm in mayGiveBack ? left : [])
        {
            if (GiveBack(vm) is { } why) trouble.Add($"VM {vm} is no longer managed but still uses ActorHa's hookscript: {why}");
            else done.Add($"VM {vm} is no longer managed: its original hookscript setting is restored");
        }

        return new HookReport(done, trouble);
    }

    /// <inheritdoc/>
    public HookReport Unblock()
    {
        var done = new List<string>();
        var trouble = new List<string>();
        foreach (var vm in _guests.Here())
        {
            if (ScriptOf(vm) is not { } script || !IsOurs(script)) continue;
            if (Places.IsAvailable(script) || !NeedEnabledStorage(host.Root)) continue;
            var reason = $"Proxmox VE cannot activate the storage {StorageOf(script)}";
            if (GiveBack(vm) is { } why) trouble.Add($"VM {vm} cannot start, because {reason}, and its hookscript stays: {why}");
            else done.Add($"VM {vm} no longer calls the hook, because {reason}");
        }

        return new HookReport(done, trouble);
    }

    /// <inheritdoc/>
    public HookReport Off()
    {
        var done = new List<string>();
        var trouble = new List<string>();
        foreach (var place in Places.Storages().Values.Where(s => HookFileAccess.Read(FileOn(s)) is { } text && HookScript.IsOurs(text)))
        {
            // The script is disabled first, because that needs no quorum.
            var file = FileOn(place);
            HookFileAccess.Write(
                file, HookScript.Disabled(HookFileAccess.Read(file)!), HookFileAccess.Program, Path.GetDirectoryName(file)!);
            foreach (var vm in _guests.Here().Where(vm => ScriptOf(vm) == VolumeOn(place)))
            {
                if (GiveBack(vm) is { } why) trouble.Add($"VM {vm} still names {VolumeOn(place)}, which lets it start: {why}");
                else done.Add($"VM {vm} has its original hookscript setting again");
            }

            // Proxmox VE starts no VM whose script is missing, and a rollback or a restore brings the name back.
            done.Add($"{file} now allows every start; it is kept because snapshots, backups and other hosts' VMs may refer to it");
        }

        return new HookReport(done.Count + trouble.Count > 0 ? done : ["Proxmox VE has no ActorHa hook"], trouble);
    }

    /// <summary>A script that allows every start counts as installed, so the agent leaves it as it is.</summary>
    public void Decline()
    {
        var file = FileOn(Places.Present());
        if (!File.Exists(file)) Write(file, new HookSettings(Driver, "", "", "", []));
    }

    /// <summary>Whether an operator has turned the hook off while it lay on another storage of this host.</summary>
    private bool IsTurnedOff() => Places.OnRootFileSystem()
        .Select(storage => HookFileAccess.Read(FileOn(storage)))
        .Any(text => text is not null && HookScript.IsOurs(text) && HookScript.ListOf(text) is null);

    private void Write(string file, HookSettings settings)
    {
        var folder = Path.GetDirectoryName(file)!;
        Directory.CreateDirectory(folder);
        HookFileAccess.Write(file, HookScript.Text(settings with { Earlier = _earlier }, host.Root), HookFileAccess.Program, folder);
    }

    /// <summary>Managed guests of this host that name our script and have no note: clones, and restored backups.</summary>
    private IEnumerable<string> Unnoted(string list) =>
        new ManagedVmList(list).Ids(Driver).Where(vm => ScriptOf(vm) is { } script && IsOurs(script) && NoteOf(vm) is null);

    private bool AreNotesIncomplete(string list) =>
        new ManagedVmList(list).Ids(Driver).Count > 0 && !File.Exists(Path.Combine(_earlier, AllNoted));

    /// <summary>Before 0.5.0, a guest without a script of its own got no note. It needs one, or it would be taken for a clone.</summary>
    private string? CompleteNotes(string list)
    {
        foreach (var vm in new ManagedVmList(list).Ids(Driver))
        {
            // A node writes its note before it names our script, so the note is looked for second.
            var settings = _guests.OnAnyNode(vm);
            if (!IsOurs(settings.GetValueOrDefault("hookscript", "")) || File.Exists(Path.Combine(_earlier, vm))) continue;
            if (WriteNote(vm, $"\n\n{ProxmoxGuestIdentity.Of(settings.GetValueOrDefault)}\n") is { } why) return why;
        }
        return WriteNote(AllNoted, "");
    }

    /// <summary>The hook script that a VM named before our script: empty = nothing, null = not noted.</summary>
    private string? NoteOf(string vm)
    {
        var note = HookFileAccess.Read(Path.Combine(_earlier, vm))?.Split('\n') ?? [];
        // The note may be about a destroyed VM that had this ID.
        return ProxmoxGuestIdentity.Differ(note.ElementAtOrDefault(2), IdentityOf(vm)) ? null : note.FirstOrDefault();
    }

    /// <summary>
    /// The script of the guest that this one was cloned or restored from; null = none, or not known. Proxmox VE records no source, so the
    /// scripts of all guests that it may have come from must agree.
    /// </summary>
    private string? InheritedBy(string vm)
    {
        if (_guests.OriginOf(vm) is not { } origin || !Directory.Exists(_earlier)) return null;
        var scripts = Directory.GetFiles(_earlier)
            .Where(note => Path.GetFileName(note) is var other && other != vm && _guests.OriginOf(other) == origin)
            .Select(note => HookFileAccess.Read(note)?.Split('\n')[0]);
        return scripts.Distinct().ToList() is [{ Length: > 0 } script] ? script : null;
    }

    /// <summary>Notes a guest's own script, or that it has none; null, or why not.</summary>
    private string? Note(string vm, string? script)
    {
        var path = script is null ? "" : Places.PathOf(script);
        if (path is null) return $"its hookscript {script} is on an unknown storage";
        var identity = IdentityOf(vm) is { } known ? $"{known}\n" : "";
        return WriteNote(vm, $"{script}\n{path}\n{identity}");
    }

    /// <summary>Sets ActorHa's script as a VM's hookscript. Returns null, or the reason for a failure.</summary>
    private string? SetHookscript(string vm, ProxmoxStorage place)
    {
        // An older Proxmox VE would accept the script, and start the guest only until its update.
        if (place.IsDisabled) return $"the storage {place.Id} is disabled: run {CommandToEnable(place.Id)}";
        var before = ScriptOf(vm);
        var isItsOwn = before is null || !IsOurs(before);
        if (isItsOwn && Note(vm, before) is { } why) return why;
        return host.Run(_guests.KindOf(vm).Program, ["set", vm, "--hookscript", VolumeOn(place)]);
    }

    private string? GiveBack(string vm)
    {
        var before = NoteOf(vm) ?? InheritedBy(vm);
        var why = string.IsNullOrEmpty(before)
            ? host.Run(_guests.KindOf(vm).Program, ["set", vm, "--delete", "hookscript"])
            : host.Run(_guests.KindOf(vm).Program, ["set", vm, "--hookscript", before]);
        if ((why ?? WriteNote(vm, null)) is { } failure) return failure;
        var wasTheLast = Directory.Exists(_earlier) && Directory.GetFiles(_earlier).Length == 1;
        return wasTheLast ? WriteNote(AllNoted, null) : null;
    }

    /// <summary>Writes a VM's note, or deletes it if the text is null. The cluster file system may block, so there is a timeout.</summary>
    private string? WriteNote(string vm, string? text)
    {
        var file = Path.Combine(_earlier, vm);
        if (text is null && !File.Exists(file)) return null;
        var work = Task.Run(() =>
        {
            if (text is null)
            {
                File.Delete(file);
                return;
            }

            Directory.CreateDirectory(_earlier);
            AtomicFile.Write(file, text, durable: false);
        });
        try
        {
            return work.Wait(WriteTimeout) ? null : $"{_cluster} has not responded for {WriteTimeout.TotalSeconds:0} s";
        }
        catch (AggregateException e)
        {
            return e.InnerException!.Message;
        }
    }

    private string FileOn(ProxmoxStorage place) => Places.FileOn(place);

    /// <summary>Managed VMs of this host that do not name our script, and others that do.</summary>
    private (List<string> Come, List<string> Left) Changed(string list, ProxmoxStorage place)
    {
        // A list that is missing is not an empty one.
        var listed = new ManagedVmList(list);
        if (!listed.Exists) return ([], []);
        var managed = listed.Ids(Driver).ToHashSet();
        var scripts = _guests.Here().Select(vm => (Id: vm, Script: ScriptOf(vm))).ToList();
        var come = scripts.Where(vm => vm.Script != VolumeOn(place) && IsManaged(vm.Id));
        var left = scripts.Where(vm => IsOurs(vm.Script) && !managed.Contains(vm.Id));
        return ([.. come.Select(vm => vm.Id)], [.. left.Select(vm => vm.Id)]);

        bool IsManaged(string vm) => managed.Contains(vm) && !ProxmoxGuestIdentity.Differ(listed.IdentityOf(Driver, vm), IdentityOf(vm));
    }

    private string? IdentityOf(string vm) => ProxmoxGuestIdentity.Of(_guests.Settings(vm).GetValueOrDefault);

    /// <summary>The hookscript that a VM of this host names; null = none.</summary>
    private string? ScriptOf(string vm) => _guests.Settings(vm).GetValueOrDefault("hookscript");
}

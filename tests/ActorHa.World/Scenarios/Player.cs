using System.Collections.Immutable;
using System.Globalization;
using ActorHa.Core;

namespace ActorHa.World;

/// <summary>
/// Plays a story: a text of command blocks, each followed by a bar and all that the cluster said. Playing it again must say
/// the same; one switch rewrites it, and a changed story is committed only if it is understood and wanted.
/// </summary>
public sealed class Player
{
    /// <summary>The bar between what is done and what was said.</summary>
    public const string Bar = "----";

    private readonly ForecastStories _forecasts = new();
    private WorldModel _world = new(seed: 1);
    private int _told;
    private bool _showsBoot;

    /// <summary>The world that the story is played in.</summary>
    public WorldModel World => _world;

    /// <inheritdoc cref="Audit.Withheld"/>
    public Exemption? Withheld { get; init; }

    /// <summary>Further commands, which another project defines; null = none.</summary>
    public IStoryCommands? MoreCommands { get; init; }

    /// <summary>Plays a whole story; returns it with what the cluster said this time.</summary>
    /// <exception cref="StoryException">A command is not known, or an expectation of the story is not met.</exception>
    public string Play(string story)
    {
        var output = new List<string>();
        var block = new List<(int Number, string Line)>();
        var saying = false;
        foreach (var (at, line) in story.ReplaceLineEndings("\n").TrimEnd('\n').Split('\n').Index())
        {
            if (saying)
            {
                if (line.Length > 0) continue;
                saying = false;
                output.Add("");
            }
            else if (line == Bar)
            {
                foreach (var (number, command) in block.Where(c => c.Line.Length > 0 && c.Line[0] != '#')) Do(number, command);
                block.Clear();
                output.Add(Bar);
                output.AddRange(_world.Story.Skip(_told));
                _told = _world.Story.Count;
                saying = true;
            }
            else
            {
                block.Add((at + 1, line));
                output.Add(line);
            }
        }
        return string.Join('\n', output) + "\n";
    }

    private void Do(int number, string line)
    {
        try
        {
            Do(line);
        }
        catch (StoryException e)
        {
            throw new StoryException($"line {number}: {e.Message}");
        }
    }

    private void Do(string line)
    {
        _world.Audit.Withheld = Withheld;
        var w = new ScenarioLine(_world, line);
        if (HealthStories.Do(_world, w) || SiteStories.Do(_world, w) || StorageStories.Do(_world, w) || _forecasts.Do(_world, w)) return;
        if (ReplicationStories.Do(_world, w) || MoreCommands?.Do(_world, w) == true) return;
        switch (w[0])
        {
            case "site" when MoreCommands is not null:
                MoreCommands.Boot(_world = MoreCommands.CreateWorld(w), w);
                _told = _world.Story.Count;
                break;
            case "hosts": _world = new(seed: 1, size: SizeOf(w)); break;
            case "show-boot": _showsBoot = true; break;
            case "boot": Boot(w); break;
            case "start-journal": _world.Boot(Config(w), 1); break;
            case "run": _world.Run(w.Number(1)); break;
            case "power" when w.Is(2, "off", "on"): w.Member.Machine.PowerOff(fence: false); break;
            case "power": w.Member.Machine.PowerOn(); break;
            case "reboot": w.Member.Machine.PowerOff(fence: false); w.Member.Machine.PowerOn(); break;
            case "clock": w.Member.Machine.WallError = w.Seconds(2); break;
            case "boot-time": _world.BootTime = w.Seconds(1); break;
            case "freeze": w.Member.Machine.Freeze(); break;
            case "thaw": w.Member.Machine.Thaw(); break;
            case "cut": _world.Cut(w.Member.Name.Value, w.MemberAt(2).Name.Value, w.Count > 3); break;
            case "links": Links(w.OneOf<LinkWeather>(1)); break;
            case "hold-beat": _world.Network.HoldNext(w.Member, w.MemberAt(2)); break;
            case "held-beat": if (!_world.Network.ReleaseHeld()) throw new StoryException($"\"{line}\": no heartbeat is held"); break;
            case "unplug" when w.Count > 3 && w.Is(3, "sending", "both"): _world.Network.Mute(w.Member); break;
            case "unplug" or "plug": _world.Network.Unplug(w.Member, w[2], cut: w[0] == "unplug"); break;
            case "cut-chassis": _world.CutChassis(w.Member.Name.Value); break;
            case "isolate": _world.Isolate(w.Member.Name.Value); break;
            case "split": Split(w); break;
            case "heal": _world.Heal(); break;
            case "kill-agent": w.Member.CrashAgent(TimeSpan.FromSeconds(w.Count > 2 ? w.Number(2) : 0.5)); break;
            case "stop-agent": w.Member.Command(new AnnounceStop(w.Seconds(2), "system")); _world.Run(0.5); w.Member.KillAgent(); break;
            case "start-agent": w.Member.StartAgent(); break;
            case "shutdown": w.Member.Command(new LeaveHost("system")); break;
            case "shutdown-to-reboot": w.Member.Command(new LeaveHost("system") { IsReboot = true }); break;
            case "stick-mind": w.Member.MindStuck = true; break;
            case "another-machine": AnotherMachine(w.Member); break;
            case "starve": w.Member.Lag = w.Member.BeatLag = TimeSpan.FromMilliseconds(w.Number(2)); break;
            case "silence-watch": w.Member.WatchSilent = true; break;
            case "deafen": w.Member.Deaf = true; break;
            case "etcd": w.Member.EtcdUp = w.Is(2, "up", "down"); break;
            case "append": _world.Journal.Faults[w.Member.Name] = w.OneOf<AppendFault>(2); break;
            case "read-behind": _world.Journal.Behind(w.Member, (int)w.Number(2)); break;
            case "disk": _world.Journal.SlowDisk(w.Member, w.Seconds(2)); break;
            case "quota": _world.Journal.Room.Fill(w.Member, w.Number(2) / 100); break;
            case "older-version": _world.Journal.Outdate(w.Member); break;
            case "installed": w.Member.InstalledVersion = Release(w[2]); break;
            case "config": Apply(w); break;
            case "put-back" when w.Count > 2: _world.Time.After(w.Seconds(2), _world.Journal.StandIn((int)w.Number(1))!); break;
            case "put-back": _world.Journal.StandIn((int)w.Number(1)); break;
            case "accept": _world.Admin.Command(new AcceptJournal(_world.Journal.State.Config.Name, "operator")); break;
            case "append-lands": _world.Journal.LandLate(); break;
            case "chassis": Chassis(w); break;
            case "kill-vm": WorldModel.EndVm(w.Member, w.Process(2), byGuest: false); break;
            case "end-guest": WorldModel.EndVm(w.Member, w.Process(2), byGuest: true); break;
            case "storage" when w[2] is "missing" or "there": w.Member.Machine.StorageMissing = w[2] == "missing"; break;
            case "storage": w.Member.Machine.StorageStalls = w.Is(2, "stalls", "answers"); break;
            case "hand-start": w.Member.Machine.Spawn(new VmName(w[2]), null); break;
            case "hosts-sign": _world.HostsSign = true; break;
            case "rotate": w.Member.Command(new RotateSecrets(null, "operator")); break;
            case "rotations": _world.Rotates = true; break;
            case "forge": Forgeries.Write(_world, w[2], w.Member.Name, _world.Journal.State.Config.Vms.Keys.First()); break;
            case "reboot-inside": HypervisorTasks.RebootInside(_world, w.Member, new VmName(w[2])); break;
            case "hand-migrate": HandMigration.Begin(_world, w.Member, w.MemberAt(2), new VmName(w[3]), w.Seconds(4), w.OneOf<MigrationEnd>(5), marked: true); break;
            case "operations": _world.Operations = true; break;
            case "task":
                var takes = w.Count > 4 ? w.Seconds(4) : TimeSpan.FromSeconds(1);
                HypervisorTasks.Begin(_world, w.Member, new(w[2]), w.OneOf<TaskScript>(3), takes);
                break;
            case "copy-takes": _world.CopyTakes = w.Seconds(1); break;
            case "slow-target": _world.ResumesDirectly = false; break;
            case "busy-guest": _world.BusyGuests.Add(new(w[1])); break;
            case "host-device": _world.HostDevices.Add(new(w[1])); break;
            case "at": At(w); break;
            case "snapshot": _world.Storage.Replace(w.Member, new VmName(w[2]), w[3]); break;
            case "block-copy": _world.Storage.BeginCopy(w.Member, new VmName(w[2]), w[3]); break;
            case "locks": _world.Storage.Lease = w.Seconds(1); break;
            case "storage-drivers": _world.Storage.HasDrivers = true; break;
            case "use-copy": _world.Admin.Command(new UseCopy(new(w[2]), w.Member.Name, "operator")); break;
            case "local-disk": _world.Storage.Local[new VmName(w[2])] = w.Member.Name; break;
            case "two-votes": _world.Corosync.IsUsed = true; break;
            case "cannot-start": w.Member.Machine.CannotStart.Add(new VmName(w[2])); break;
            case "can-start": w.Member.Machine.CannotStart.Remove(new VmName(w[2])); break;
            case "cannot-kill": w.Member.Machine.Unkillable.Add(new VmName(w[2])); break;
            case "ignores-button": w.Member.Machine.IgnoresButton.Add(new VmName(w[2])); break;
            case "can-kill": w.Member.Machine.Unkillable.Remove(new VmName(w[2])); break;
            case "vm": Vm(w); break;
            case "maintenance": _world.Admin.Command(new SetMaintenance(w.Is(1, "on", "off"), w.Count > 2 ? w.Seconds(2) : null, "operator")); break;
            case "cluster" when w.Is(1, "start", "stop"): _world.Admin.Command(new StartCluster("operator")); break;
            case "cluster":
                var isHeld = w.Count > 2 && w[2] == "hold";
                _world.Admin.Command(new StopCluster("operator") { Hold = isHeld, For = w.Count > 2 && !isHeld ? w.Seconds(2) : null });
                break;
            case "protect": _world.Admin.Command(new Protect(_world.Voters, "operator")); break;
            case "unprotect": _world.Admin.Command(new Unprotect("operator")); break;
            case "standby" when w[2] == "live": _world.Admin.Command(new SetStandby(new(w[1]), true, "operator") { IsLive = true }); break;
            case "standby" when w[2] == "force": _world.Admin.Command(new SetStandby(new(w[1]), true, "operator") { Force = true }); break;
            case "standby": _world.Admin.Command(new SetStandby(new(w[1]), w.Is(2, "on", "off"), "operator")); break;
            case "confirm": _world["rainbowdash"].Command(new ConfirmFence(new(w[1]), w[2], "operator")); break;
            case "release": _world.Admin.Command(new ReleaseHost(new(w[1]), "operator")); break;
            case "switch" when w.Count == 5 && w[3] == "at":
                w.MemberAt(4).Command(new PowerHost(new(w[1]), w.Is(2, "on", "off"), false, "operator"));
                break;
            case "switch": _world["rainbowdash"].Command(new PowerHost(new(w[1]), w.Is(2, "on", "off"), w.Count > 3, "operator")); break;
            case "drill-watchdog": _world.Admin.Command(new DrillWatchdog(new(w[1]), "operator") { Force = w.Count > 2 }); break;
            case "drill": _world.Admin.Command(new DrillHost(new(w[1]), "operator") { Force = w.Count > 2 }); break;
            case "firmware-watchdog":
                w.Member.Watchdog.Identity = WatchdogExpiries.FirmwareIdentity;
                w.Member.Watchdog.Expiries = w.Is(2, "twice", "once") ? 2 : 1;
                break;
            case "watchdog": (w.Member.Watchdog.Broken, w.Member.Watchdog.Refuses) = (w[2] == "lies", w[2] == "refuses"); break;
            case "expect": Expect(w); break;
            default: throw w.Unknown();
        }
    }

    /// <summary>The boot is nearly the same in every scenario, so only a scenario that is about it prints it.</summary>
    private void Boot(ScenarioLine w)
    {
        _world.Boot(Config(w));
        if (!_showsBoot) _told = _world.Story.Count;
    }

    private static Version Release(string word) => word switch
    {
        "this" => Readers.Today,
        "previous" => Readers.Previous,
        _ => Version.Parse(word),
    };

    private SiteSize SizeOf(ScenarioLine w)
    {
        if (_world.Time.Now != default) throw new StoryException($"\"{w.Line}\" must come first");
        return SiteSize.Of((int)w.Number(1)) ?? throw new StoryException($"\"{w.Line}\": a site has 2, 3, 4 or 6 hosts");
    }

    private ClusterConfig Config(ScenarioLine w) => Site.Config(b => Configure(b, w), _world.SiteSize);

    private void Split(ScenarioLine w) => _world.Network.Separate([.. Enumerable.Range(1, w.Count - 1).Select(w.MemberAt)]);

    /// <summary>A second machine with that member's name records itself, as one did before it looked whether it is the only one.</summary>
    private void AnotherMachine(SimMember called)
    {
        var host = _world.Journal.State.Host(called.Name);
        var life = host.Joined.Next();
        var started = new AgentStarted(called.Name, AgentRun.Of(Readers.Previous, "elsewhere"), $"{Readers.Previous}");
        if (!called.IsHost)
        {
            _world.Journal.Plant(called, $"the agent of {called.Name} started", started);
            return;
        }
        var boot = new BootId("99999999-0000-4000-8000-000000000000");
        var joined = new HostJoined(called.Name, life, boot, ["02:00:00:00:09:01"], "");
        _world.Journal.Plant(called, $"{called.Name} joined as {life}", joined, started);
    }

    /// <summary>Has the rest of the line done once, just before or after an append of that rule or a step of that name.</summary>
    private void At(ScenarioLine w)
    {
        var (isBefore, step, then) = (w.Is(1, "before", "after"), w[2], string.Join(' ', w.Rest[2..]));
        var isDone = false;
        _world.OnStep += (_, _, before, what) =>
        {
            if (isDone || before != isBefore || what != step) return;
            isDone = true;
            _world.Say("story", then);
            Do(then);
        };
    }

    private void Apply(ScenarioLine w)
    {
        IReadOnlyList<VmName> Named(string key) =>
            [.. w.Rest.Where(s => s.StartsWith(key, StringComparison.Ordinal)).Select(s => new VmName(s[key.Length..]))];
        var config = Config(w);
        _world.Admin.Command(new ApplyConfig("text", w.Line, config, _world.Journal.State.ConfigNumber, "operator")
        {
            AllowOldDisks = Named("allow-old-disks="),
            Release = Named("release="),
        });
    }

    private void Vm(ScenarioLine w) => _world.Admin.Command(w[1] switch
    {
        "start" => new WantVm(new(w[2]), true, "operator"),
        "stop" => new WantVm(new(w[2]), false, "operator") { Force = w.Count > 3 && w.Is(3, "force", "wait") },
        "move" => new MoveVm(new(w[2]), new(w[3]), "operator")
        {
            Mode = w.Count > 4 ? w.OneOf<MoveMode>(4) : MoveMode.Offline,
            Force = w.Count > 5 && w.Is(5, "force", "wait"),
        },
        "cancel" => new CancelMove(new(w[2]), "operator"),
        _ => throw w.Unknown(),
    });

    private void Links(LinkWeather weather)
    {
        foreach (var a in _world.Members)
            foreach (var b in _world.Members.Where(b => b != a)) _world.Network.Trouble(a, b, LinkTrouble.Of(weather));
    }

    private void Chassis(ScenarioLine w)
    {
        var c = _world.Chassis;
        switch (w[1])
        {
            case "silent": c.Silent = w.Is(2, "yes", "no"); break;
            case "ignores": c.Ignores = w.Is(2, "yes", "no"); break;
            case "mute": c.Mute = w.Is(2, "yes", "no"); break;
            case "holds": c.Holds = true; break;
            case "releases": c.ReleaseHeld(); break;
            case "glitch": c.Glitch = true; break;
            case "swapped": c.Swapped = w.Is(2, "yes", "no"); break;
            case "delay": c.Delay = w.Seconds(2); break;
            case "slow-agent": c.SlowAgent = w.Seconds(2); break;
            case "latency": c.OffLatency = w.Seconds(2); break;
            case "shows-off-after": c.ShowsOffAfter = w.Seconds(2); break;
            case "on-again": c.OnAgain = w[2] == "never" ? null : w.Seconds(2); break;
            case "reads": c.Odd = w[2] == "truth" ? null : w.OneOf<Power>(2); break;
            default: throw w.Unknown();
        }
    }

    private void Configure(Site.Builder b, ScenarioLine w)
    {
        b.HasFileDefaults = true;
        b.Devices = _world.FenceLevels.ConvertAll(level => level.Kind);
        foreach (var setting in w.Rest)
        {
            if (setting.Split('=') is not [var key, var value]) throw new StoryException($"a setting is KEY=VALUE: {setting}");
            b.Written.Add(key == "power-on" ? "power-on-after-fence" : key);
            switch (key)
            {
                case "max-fences": b.Policies = b.Policies with { MaxFences = (int)w.Number(value) }; break;
                case "agent-lost": b.Policies = b.Policies with { FenceWhenAgentLost = value == "fence" }; break;
                case "shutdown": b.Policies = b.Policies with { Shutdown = w.OneOf<ShutdownPolicy>(value) }; break;
                case "freeze-at-most": b.Policies = b.Policies with { FreezeAtMost = TimeSpan.FromSeconds(w.Number(value)) }; break;
                case "fencing" when value == "none": foreach (var h in b.Hosts.Keys.ToList()) b.Hosts[h] = b.Hosts[h] with { Fencing = [] }; break;
                case "unsent-writes": b.Policies = b.Policies with { UnsentWrites = w.OneOf<UnsentWritesPolicy>(value) }; break;
                case "power-on": b.Policies = b.Policies with { PowerOnAfterFence = w.OneOf<PowerOnPolicy>(value) }; break;
                case "watchdog": foreach (var h in b.Hosts.Keys.ToList()) b.Hosts[h] = b.Hosts[h] with { Watchdog = new WatchdogConfig("/dev/watchdog0", TimeSpan.FromSeconds(w.Number(value)), false, true) }; break;
                case "drilled":
                    _world.AreOutletsDrilled = value == "yes";
                    foreach (var host in _world.Hosts) host.Watchdog.IsDrilled = value == "yes";
                    break;
                case "stays-open": foreach (var host in _world.Hosts) host.Watchdog.StaysOpen = value == "yes"; break;
                case "second-link": b.OnSecondLink.AddRange(value.Split(',').Select(name => new MemberName(name))); break;
                case "settings" when value == "quick": b.HasFileDefaults = false; break;
                case "witness-fences": b.Policies = b.Policies with { WitnessFences = value == "yes" }; break;
                case "observe-first": b.ObserveFirst = value == "yes"; break;
                case "two-proofs": b.Policies = b.Policies with { RequireTwoProofs = value == "yes" }; break;
                case "host-memory" when value.Split(':') is [var host, var size]:
                    b.Hosts[new(host)] = b.Hosts[new(host)] with { MemoryMb = (long)w.Number(size) };
                    break;
                case "preemptible": b.Vms[new(value)] = b.Vms[new(value)] with { Preemptible = true }; break;
                case "vms": foreach (var n in Enumerable.Range(1, (int)w.Number(value))) b.Vms[new($"small{n:00}")] = Site.Builder.Vm(50, 1, b.Vms[new("mail")].Hosts); break;
                case "definition" when value.Split(':') is [var vm, var text]: b.Vms[new(vm)] = b.Vms[new(vm)] with { Definition = text }; break;
                case "shared-devices" when value.Split(':') is [var vm, var disk]:
                    b.Vms[new(vm)] = b.Vms[new(vm)] with { SharedDevices = [disk] };
                    break;
                case "max-data-loss" when value.Split(':') is [var vm, var bound]:
                    b.Vms[new(vm)] = b.Vms[new(vm)] with { MaxDataLoss = TimeSpan.FromSeconds(w.Number(bound)) };
                    break;
                case "max-data-loss":
                    b.Vms[new("mail")] = b.Vms[new("mail")] with { MaxDataLoss = TimeSpan.FromSeconds(w.Number(value)) };
                    break;
                case "wait-for-host":
                    b.Vms[new("mail")] = b.Vms[new("mail")] with { WaitForHost = TimeSpan.FromSeconds(w.Number(value)) };
                    break;
                case "vm-hosts" when value == "any": ForAllVms(b, vm => vm.Failover ? vm with { Hosts = [] } : vm); break;
                case "driver": ForAllVms(b, vm => vm with { Driver = value }); break;
                case "health": HealthStories.Configure(b, w, value); break;
                case "on-guest-shutdown": ForAllVms(b, vm => vm with { OnGuestShutdown = w.OneOf<GuestShutdownPolicy>(value) }); break;
                case "on-hypervisor-stop": ForAllVms(b, vm => vm with { OnHypervisorStop = w.OneOf<HypervisorStopPolicy>(value) }); break;
                case "migration-timeout": b.Policies = b.Policies with { MigrationTimeout = TimeSpan.FromSeconds(w.Number(value)) }; break;
                case "rename" when value.Split(':') is [var from, var to] && b.Vms.Remove(new(from), out var renamed):
                    b.Vms[new(to)] = renamed with { Hosts = [.. renamed.Hosts.Reverse()] };
                    break;
                case "allow-old-disks": break;
                case var _ when RuleSettings.Apply(b, key, value, w): break;
                case "without": b.Remove(new(value)); break;
                case "without-vm" or "release": b.Vms.Remove(new(value)); break;
                case "starts-at-once": b.Policies = b.Policies with { StartsAtOnce = (int)w.Number(value) }; break;
                default: throw new StoryException($"unknown setting: {setting}");
            }
        }
    }

    private static void ForAllVms(Site.Builder b, Func<VmConfig, VmConfig> change)
    {
        foreach (var (name, vm) in b.Vms.ToList()) b.Vms[name] = change(vm);
    }

    private void Expect(ScenarioLine w)
    {
        bool met;
        string found;
        switch (w.Rest)
        {
            case [var vm, "on", var host]: found = string.Join(",", _world.RunsOn(vm)); met = found == host; break;
            case [var vm, "nowhere"]: found = string.Join(",", _world.RunsOn(vm)); met = found.Length == 0; break;
            case ["definition", var vm, var text]: found = string.Join(",", _world.Members.SelectMany(m => m.Machine.Processes).Where(p => p.Vm.Value == vm).Select(p => p.Definition)); met = found == text; break;
            case ["guest", var vm, var state]:
                found = string.Join(",", _world.Members.Select(m => m.Hypervisor.ProcessOf(new(vm))?.Guest.State).OfType<GuestState>());
                met = found.Equals(state, StringComparison.OrdinalIgnoreCase);
                break;
            case ["failures", var n]: found = $"{_world.Audit.Counts.Events.GetValueOrDefault(nameof(VmFailed))}"; met = found == n; break;
            case ["fences", var n]: found = _world.Hits.Count.ToString(CultureInfo.InvariantCulture); met = found == n; break;
            case ["starts", var vm, var n]: found = _world.Starts.Count(s => s.Vm.Value == vm).ToString(CultureInfo.InvariantCulture); met = found == n; break;
            case ["power", _, var on]: found = w.MemberAt(2).Machine.Powered ? "on" : "off"; met = found == on; break;
            case ["resets", _, var n]: found = w.MemberAt(2).Watchdog.Resets.ToString(CultureInfo.InvariantCulture); met = found == n; break;
            case ["watchdog-counts", var host, var yes]:
                found = WatchdogProtection.WhyNot(_world.Journal.State, new(host)) ?? "yes";
                met = (found == "yes") == (yes == "yes");
                break;
            case ["armed", var host, var yes]:
                found = _world.Journal.State.Host(new(host)).Watchdog is null ? "no" : "yes";
                met = found == yes;
                break;
            case ["drill", var host, var grade]:
                found = $"{_world.Journal.State.Host(new(host)).Drilled?.Grade}".ToLowerInvariant();
                met = found == grade;
                break;
            case ["admitted", var host, var yes]: found = _world.Journal.State.Host(new(host)).IsFit ? "yes" : "no"; met = found == yes; break;
            case ["request", var host, var yes]: found = _world.Journal.State.Host(new(host)).IsClosed ? "open" : "none"; met = found == yes; break;
            default: throw w.Unknown();
        }
        if (!met) throw new StoryException($"\"{w.Line}\" is not met, found: {found}\n{string.Join("\n", _world.Story)}");
    }
}

/// <summary>A story that cannot be played, or whose expectation is not met.</summary>
public sealed class StoryException(string message) : Exception(message);

using ActorHa.Core;

namespace ActorHa.World;

/// <summary>The commands of stories about members, unmanaged guests, and machines outside the cluster.</summary>
internal static class SiteStories
{
    /// <summary>Executes a command; false if it is about something else.</summary>
    public static bool Do(WorldModel world, ScenarioLine w)
    {
        switch (w[0])
        {
            case "not-joined": w.Member.IsInstalled = false; break;
            case "join": w.Member.Join(); break;
            case "checkpoint-every": world.CheckpointEvery = (int)w.Number(1); break;
            case "history": w.Member.Copy.Fails = w.Is(2, "fails", "works"); break;
            case "recover": world.Recovery.Recover(w.Member, w.Count > 2 ? (int)w.Member.SeenIn(world.Journal.Line) : null); break;
            case "recover-beside-witness": world.Recovery.Recover(w.Member, confirmsWitness: false); break;
            case "bmc-guid": world.FenceLevels[0].ForeignGuid = w[1]; break;
            case "swap-outlets": world.FenceLevels[^1].Swapped = true; break;
            case "drill-level":
                VmName? guest = w.Count > 4 ? new VmName(w[4]) : null;
                w.Member.Command(new DrillHost(new(w[2]), "operator") { Level = (int)w.Number(3) - 1, Disposable = guest });
                break;
            case "leave-by-force": world.Recovery.Leave(w.Member); break;
            case "new-secrets": world.Recovery.HasNewSecrets = true; break;
            case "replace-member": world.Recovery.Replace(w.Member); break;
            case "expect" when w[1] == "checkpoint-read": w.Expect(world.Journal.Checkpoints.Reads > 0 == w.Is(2, "yes", "no")); break;
            case "replace-machine": w.Member.Machine.Hardware.Replace(w.Count > 2 && w.Is(2, "old-card", "new-card")); break;
            case "interfaces": w.Member.Machine.Hardware.HasChangingInterfaces = w.Is(2, "change", "stay"); break;
            case "expect" when w[1] == "can-be-fenced":
                w.Expect((Arming.WhyNot(world.Journal.State, w.MemberAt(2).Name).Length == 0) == w.Is(3, "yes", "no"));
                break;
            case "expect" when w[1] == "level-drilled":
                w.Expect(Arming.IsDrilled(world.Journal.State, w.MemberAt(2).Name, level: 0) == w.Is(3, "yes", "no"));
                break;
            case "second-cord": w.Member.Machine.Supply.HasSecondCord = w.Is(2, "in", "out"); break;
            case "outlet": w.Member.Machine.Supply.SetOutlet(w.Is(2, "on", "off")); break;
            case "expect" when w[1] == "outlet": w.Expect(w.MemberAt(2).Machine.Supply.IsOutletOn == w.Is(3, "on", "off")); break;
            case "outlook":
                var outlook = PowerOnOutlook.Of(w.Member.Mind!.State, w.Member.Mind.View, w.MemberAt(2).Name);
                world.Say("status", $"{outlook.Sentence} {outlook.Command}".TrimEnd());
                break;
            case "can-sleep": world.CanSleep.Add(w.Member.Name); break;
            case "suspend": w.Member.Machine.Suspend(); break;
            case "bmc": w.Member.Machine.BmcIsDead = w.Is(2, "dead", "alive"); break;
            case "devices": world.UseDevices([.. w.Rest.Select(w.OneOf<DeviceKind>)]); break;
            case "cord": w.Member.Machine.Supply.SetCord(w.Is(2, "in", "out")); break;
            case "firmware": w.Member.Machine.Supply.OnReturn = w.OneOf<PowerReturn>(2); break;
            case "qdevice":
                world.Corosync.IsUsed = world.Corosync.HasQDevice = true;
                world.Corosync.IsQDeviceDead = w.Is(1, "dead", "votes");
                break;
            case "hypervisor": w.Member.Hypervisor.AnswersLate = w.Is(2, "late", "prompt"); break;
            case "daemon": w.Member.Hypervisor.IsRestarting = w.Is(2, "down", "up"); break;
            case "scans": w.Member.Hypervisor.ScansTimeOut = w.Is(2, "time-out", "answer"); break;
            case "migrate-out": world.Outside.Take(w.Member, w.Process(2).Vm, w.Seconds(3)); break;
            case "migrate-in": world.Outside.GiveBack(new(w[2]), w.Member); break;
            case "unmanaged" when w[3] == "stops": world.Inventory.Stop(Unmanaged(world, w, w.Member, w[2])); break;
            case "unmanaged":
                world.Inventory.Create(w.Member, w[2], world.Storage.DisksOf(w[3]), w.Count > 4 && w.Is(4, "shared", "own"));
                break;
            case "destroy":
                if (!world.Inventory.Destroy(new(w[1]))) throw new StoryException($"\"{w.Line}\": its hypervisor refuses that");
                break;
            case "reuse": world.Inventory.Reuse(new(w[2]), w.Member); break;
            case "restore": world.Inventory.Restore(new(w[1])); break;
            case "expect" when w[1] == "unmanaged":
                w.Expect(Unmanaged(world, w, w.MemberAt(2), w[3]).IsRunning == w.Is(4, "runs", "off"));
                break;
            case "expect" when w[1] == "alarm":
                var alarms = world.Members.SelectMany(m => m.Mind?.Refusals ?? []).Where(refusal => refusal.Alarm);
                w.Expect(alarms.Any(alarm => alarm.Kind?.Name() == w[2]) == w.Is(3, "yes", "no"));
                break;
            case "expect" when w[1] == "any-alarm":
                w.Expect(world.Members.SelectMany(m => m.Mind?.Refusals ?? []).Any(refusal => refusal.Alarm) == w.Is(2, "yes", "no"));
                break;
            default: return false;
        }
        return true;
    }

    private static UnmanagedGuest Unmanaged(WorldModel world, ScenarioLine w, SimMember host, string name) =>
        world.Inventory.Unmanaged.FirstOrDefault(guest => guest.Host == host && guest.Name == name)
        ?? throw new StoryException($"\"{w.Line}\": {host.Name} has no unmanaged guest {name}");
}

using ActorHa.Core;

namespace ActorHa.World;

/// <summary>The commands of stories about DRBD, and about disks of which each host has its own.</summary>
internal static class StorageStories
{
    /// <summary>Executes a command; false if it is about something else.</summary>
    public static bool Do(WorldModel world, ScenarioLine w)
    {
        var drbd = world.Storage.Replicas;
        switch (w[0])
        {
            case "drbd": drbd.Add(new(world, w[1], w.Is(2, "guarded", "plain"))); break;
            case "replication": drbd.ForEach(one => one.IsCut = w.Is(1, "cut", "mended")); break;
            case "two-primaries": drbd.ForEach(one => one.AllowsTwoPrimaries = true); break;
            case "promote" when w.Count > 2: drbd.ForEach(one => one.Force(w.Member)); break;
            case "promote": drbd.ForEach(one => one.Promote(w.Member, _ => { })); break;
            case "demote": drbd.ForEach(one => one.DemoteByHand(w.Member)); break;
            case "no-handler": drbd.ForEach(one => one.WithoutHandler.Add(w.Member)); break;
            case "diskless": drbd.ForEach(one => one.Detach(w.Member)); break;
            case "attach": drbd.ForEach(one => one.Attach(w.Member)); break;
            case "namesakes": world.Storage.Namesakes.Add(new(world, w[1], w.Is(2, "with-id", "without-id"))); break;
            case "mounted-namesakes": world.Storage.Namesakes.Add(new(world, w[1], hasId: true) { IsOnMount = true }); break;
            case "anonymous-device": world.Storage.Namesakes.Add(new(world, w[1], hasId: false) { IsShared = true }); break;
            case "share" when w.Is(2, "unmounted", "mounted"): world.Storage.Unmounted.Add(w.Member); break;
            case "share": world.Storage.Unmounted.Remove(w.Member); break;
            case "people-start": People.Start(world, w.Member, new(w[2])); break;
            case "expect" when w[1] == "writes": w.Expect(drbd.TrueForAll(one => one.TakesWritesOn(w.MemberAt(2)))); break;
            case "expect" when w[1] == "member":
                w.Expect(world.Journal.State.Config.Hosts.ContainsKey(new MemberName(w[2])) == w.Is(3, "yes", "no"));
                break;
            default: return false;
        }
        return true;
    }
}

using ActorHa.Core;

namespace ActorHa.World;

/// <summary>The scenarios' lines that begin with <c>zfs</c>. They are about the VM mail.</summary>
internal static class ReplicationStories
{
    public static void Play(WorldModel world, ScenarioLine w)
    {
        var replication = world.Storage.Replication ??= new(world, new("mail"));
        (world.Storage.HasDrivers, world.Operations) = (true, true);
        switch (w.OneOf<Word>(1))
        {
            case Word.Works: replication.FailsAfter = null; break;
            case Word.Fails: replication.FailsAfter = 1; break;
            case Word.Small: replication.PoolOf(w.MemberAt(2)).IsSmall = true; break;
            case Word.Enable: replication.Jobs.ForEach(job => job.Switch(on: true, isByPeople: true)); break;
            case Word.Disable: replication.Jobs.Single(job => job.Target == w.MemberAt(2)).Switch(on: false, isByPeople: true); break;
            case Word.Discard: world.Admin.Command(new DiscardCopy(replication.Vm, Kept(), "operator")); break;
        }

        string Kept() => world.Hosts.SelectMany(host => replication.PoolOf(host).Kept.Keys).First();
    }

    private enum Word { Works, Fails, Small, Enable, Disable, Discard }
}

using ActorHa.Core;

namespace ActorHa.World;

/// <summary>The commands of stories about ZFS replication. They are about the VM mail, unless they say otherwise.</summary>
internal static class ReplicationStories
{
    private static readonly VmName Mail = new("mail");

    /// <summary>Executes a command; false if it is about something else.</summary>
    public static bool Do(WorldModel world, ScenarioLine w)
    {
        var zfs = world.Storage.Zfs;
        switch (w[0])
        {
            case "zfs": Play(world, w, zfs.Replicate(Mail)); break;
            case "move-file": zfs.Replicate(Mail).MoveByHand(w.Member); break;
            case "no-receive": zfs.Replicate(Mail).FailsAfter = 0; break;
            case "no-rollback": zfs.RefusingRollbacks.Add(w.Member); break;
            case "pool": w.Member.Machine.LacksPool = w.Is(2, "missing", "there"); break;
            case "old-files": zfs.Files.Outweigh(w.Member); break;
            case "expect" when zfs.Guests is [var mail, ..] && IsMet(world, w, mail) is { } isMet: w.Expect(isMet); break;
            default: return false;
        }
        return true;
    }

    private static void Play(WorldModel world, ScenarioLine w, SimReplication mail)
    {
        (world.Storage.HasDrivers, world.Operations) = (true, true);
        switch (w.OneOf<Word>(1))
        {
            case Word.Works: mail.Mend(); break;
            case Word.Fails: mail.FailsAfter = 1; break;
            case Word.Also: mail.Zfs.Replicate(new(w[2])); break;
            case Word.Small: mail.Zfs.Shrink(w.MemberAt(2)); break;
            case Word.Filled: mail.Zfs.Fill(w.Number(2) / 100); break;
            case Word.Volume: mail.Zfs.WholeVolume = w.Seconds(2); break;
            case Word.Lose: mail.PoolOf(w.MemberAt(2)).Disks[1] = null; break;
            case Word.Pruned: mail.Zfs.Guests.ForEach(guest => guest.LoseSnapshots(w.MemberAt(2))); break;
            case Word.Reused: mail.ReuseId(); break;
            case Word.Cleared: mail.RemoveForeign(w.MemberAt(2)); break;
            case Word.Enable: mail.Jobs.ForEach(job => job.Switch(on: true, isByPeople: true)); break;
            case Word.Disable: mail.Jobs.Single(job => job.Target == w.MemberAt(2)).Switch(on: false, isByPeople: true); break;
            case Word.Discard: world.Admin.Command(new DiscardCopy(mail.Vm, Kept(), "operator")); break;
        }

        string Kept() => world.Hosts.SelectMany(host => mail.PoolOf(host).Kept.Keys).FirstOrDefault()
            ?? world.Journal.State.Vm(mail.Vm).Replication!.Hosts.Values.Select(host => host.Outdated).OfType<string>().First();
    }

    /// <summary>Null for an expectation about something else.</summary>
    private static bool? IsMet(WorldModel world, ScenarioLine w, SimReplication mail)
    {
        return w[1] switch
        {
            "jobs" => mail.Zfs.Guests.SelectMany(guest => guest.Jobs).All(job => job.IsEnabled == w.Is(2, "enabled", "disabled")),
            "kept" => mail.PoolOf(w.MemberAt(2)).Kept.Count == (int)w.Number(3),
            "sent-whole" => mail.Zfs.SentWhole == (int)w.Number(2),
            "held" => mail.PoolOf(w.MemberAt(2)).Hold is not null == w.Is(3, "yes", "no"),
            "has-write" => Has(mail.PoolOf(w.MemberAt(2)).Disks, w.Seconds(3)),
            "write-exists" => world.Hosts.SelectMany(host => mail.PoolOf(host).Copies).Any(copy => Has(copy, w.Seconds(2))),
            "loss-stated" => world.Audit.Counts.Events.GetValueOrDefault(nameof(VmSourceChanged)) > 0 == w.Is(2, "yes", "no"),
            "source" => world.Journal.State.Vm(mail.Vm).Replication?.Source == w.MemberAt(2).Name,
            _ => null,
        };

        bool Has(SimVolume?[] copy, TimeSpan second) =>
            copy[0]?.Writes.Contains(world.Wall - TimeSpan.FromTicks(world.Time.Now.Ticks) + second) == true;
    }

    private enum Word { Works, Fails, Also, Small, Filled, Volume, Lose, Pruned, Reused, Cleared, Enable, Disable, Discard }
}

namespace ActorHa.Core;

/// <summary>Decides <c>actorha config apply</c>.</summary>
internal static class ConfigCommand
{
    public static Decision Apply(ClusterState s, View v, ApplyConfig c)
    {
        if (c.Expected is { } expected && expected != s.ConfigNumber)
            return Decision.Refused(
                $"configuration {expected} was to be replaced, but {s.ConfigNumber} has been applied since: review the changes again");
        foreach (var vm in c.AllowOldDisks)
            if (!c.Config.Vms.ContainsKey(vm)) return Decision.Refused($"there is no VM {vm} in the file");
        var isSame = c.Sha256 == s.ConfigSha256 && c.Config.DefaultsRevision == s.Config.DefaultsRevision;
        if (isSame && c.AllowOldDisks.Count == 0)
            return Decision.Already($"configuration {s.ConfigNumber} is already applied");
        if (s.ConfigNumber > 0 && c.Config.Name != s.Config.Name)
            return Decision.Refused($"this is cluster {s.Config.Name}, not {c.Config.Name}");
        var removed = s.Config.Hosts.Keys.Where(host => !c.Config.Hosts.ContainsKey(host)).ToList();
        foreach (var host in removed)
            if (Membership.WhyNotRemove(s, v, host, c.Config) is { } why) return Decision.Refused(why);
        // A request against a host that has never joined ends only with its join, or with an operator's confirmation.
        foreach (var (host, h) in s.Derived.Configured)
            if (h is { IsClosed: true, Counts: true }) return Decision.Refused($"{host} is being fenced: wait");
        if (GiveBackRules.WhyNotRelease(s, v, c) is { } busy) return Decision.Refused(busy);
        if (UnsentWritesRules.WhyNotDrop(s, c.Config) is { } replicating) return Decision.Refused(replicating);
        var disks = new DiskChanges(s, v, c);
        if (disks.Refusal is { } old) return Decision.Refused(old);
        var number = s.ConfigNumber + 1;
        var applied = new ConfigurationApplied(number, c.Sha256, c.Text, disks.Config, c.Operator)
        {
            NotesOlder = OlderDefinitions.Change(s, disks.Config),
        };
        var takenOut = s.Config.Vms.Where(vm => !c.Config.Vms.ContainsKey(vm.Key) && s.IsOwned(vm.Key) && !c.Release.Contains(vm.Key))
            .Select(vm => new VmTakenOut(vm.Key, s.ShutdownTimeOf(vm.Key), vm.Value.MemoryMb));
        Event[] observes = number == 1 && c.Config.ObserveFirst ? [new ObservationBegan(c.Operator)] : [];
        var mode = observes.Length > 0 ? "; the cluster only observes until actorha protect" : "";
        var guests = string.Concat(removed.Select(host => HostInventory.Note(s, host)));
        var released = string.Concat(c.Release.Distinct().Select(vm => GiveBackRules.Note(s, vm)));
        var removals = removed.SelectMany(host => Membership.Removal(s, host));
        var returning = c.Config.Hosts.Keys.Except(s.Config.Hosts.Keys).SelectMany(host => Membership.Forgetting(s, host));
        var unsent = UnsentWritesRules.Leave(s, v, c.Config);
        var notes = string.Concat(c.Notes.Select(note => $"; {note}"));
        var stopped = NewGuests.StoppedAmong(s, v, c);
        if (stopped.Except(c.KeepStopped).ToList() is [_, ..] unasked)
            notes += $"; not started: {PlainText.Short(string.Join(", ", unasked))}";
        return Decision.Record(
            "config apply",
            $"{c.Operator} applied configuration {number}{notes}{released}{unsent.Note}{disks.Notes}{mode}{guests}",
            [
                .. unsent.Events,
                .. returning, .. GiveBackRules.Before(s, v, c), applied, .. Changes(s, v, applied),
                .. takenOut, .. disks.Events, .. observes,
                .. removals, .. stopped.SelectMany(vm => NewGuests.KeepStopped(vm, c.Operator)),
                .. number == 1 ? Signatures.Beginning(s, v) : TrustRules.Revocation(s, c),
                .. number == 1 ? c.FromBackup : [],
            ]);
    }

    /// <summary>The description never keeps a configuration from being applied.</summary>
    private static List<ConfigurationChanged> Changes(ClusterState s, View v, ConfigurationApplied applied)
    {
        if (s.ConfigNumber == 0 || !s.AllRunThisRelease()) return [];
        List<ConfigurationChanged> changes = [.. v.ChangesBetween(s.Config, applied.Apply(s, s.Index + 1).Config)];
        return changes.Count > 0 && JournalCodec.WhyTooLarge([applied, .. changes]) is null ? changes : [];
    }
}

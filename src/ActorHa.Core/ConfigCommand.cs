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
        if (c.Sha256 == s.ConfigSha256 && c.AllowOldDisks.Count == 0)
            return Decision.Already($"configuration {s.ConfigNumber} is already applied");
        if (s.ConfigNumber > 0 && c.Config.Name != s.Config.Name)
            return Decision.Refused($"this is cluster {s.Config.Name}, not {c.Config.Name}");
        // What it runs by the line that was lost nobody here knows: without it nobody would wait for its word (rule 16).
        var unheard = s.Derived.Configured.FirstOrDefault(h => !c.Config.Hosts.ContainsKey(h.Host) && HostReports.IsAwaited(s, h.State))
            .Host;
        if (unheard.Value is not null)
            return Decision.Refused(
                $"{unheard} is missing from the file and has not reported its VMs since the journal was restored: "
                + "wait until it reports or is proven off");
        var gone = s.Hosts.Keys.FirstOrDefault(h => !c.Config.Hosts.ContainsKey(h) && s.Vms.Keys.Any(vm => s.Owns(h, vm)));
        if (gone.Value is not null) return Decision.Refused($"{gone} is missing from the file but still owns VMs: move them first");
        if (s.Hosts.FirstOrDefault(h => h.Value.IsClosed) is { Value: not null } closed)
            return Decision.Refused($"{closed.Key} is being fenced: wait");
        var disks = new DiskChanges(s, v, c);
        if (disks.Refusal is { } old) return Decision.Refused(old);
        var number = s.ConfigNumber + 1;
        var applied = new ConfigurationApplied(number, c.Sha256, c.Text, disks.Config, c.Operator);
        var noting = applied with { NotesOlder = true };
        var isNoted = OlderDefinitions.Change(s, disks.Config) && s.AllRead(noting);
        var takenOut = s.Config.Vms.Where(vm => !c.Config.Vms.ContainsKey(vm.Key) && s.IsOwned(vm.Key))
            .Select(vm => new VmTakenOut(vm.Key, vm.Value.StopGrace, vm.Value.MemoryMb))
            .Where(vm => s.AllRead(vm));
        Event[] observes = number == 1 && c.Config.ObserveFirst ? [new ObservationBegan(c.Operator)] : [];
        var mode = observes.Length > 0 ? "; the cluster only observes until actorha protect" : "";
        return Decision.Record(
            "config apply",
            $"{c.Operator} applied configuration {number}{disks.Notes}{mode}",
            [isNoted ? noting : applied, .. takenOut, .. disks.Events, .. observes]);
    }
}

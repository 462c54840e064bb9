using ActorHa.World;
using static ActorHa.Simulation.Everyday.SiteControls;

namespace ActorHa.Simulation.Everyday;

/// <summary>Something that happens to a site while nobody attends.</summary>
/// <param name="Group">Its row in the manual.</param>
/// <param name="Name">The event with its member and its length.</param>
/// <param name="Play">Begins it.</param>
public sealed record EverydayEvent(string Group, string Name, Action<SiteControls> Play)
{
    private static readonly int[] Hosts = [0, 1];
    private static readonly int[] Members = [0, 1, Witness];

    /// <summary>The host that fails, if any. Its guests must be back sooner than without ActorHa, or a person must be called.</summary>
    public int? FailedHost { get; init; }

    /// <summary>False if a member is away already, so that no failover is possible.</summary>
    public bool BeginsWithAllMembers { get; init; } = true;

    /// <summary>All events that can happen to this site.</summary>
    public static IEnumerable<EverydayEvent> On(EverydaySite site) =>
    [
        .. Interruptions(site, Members, isLongToo: true), .. PowerFailures(site), .. Hosts.SelectMany(PlannedWork),
        .. Hosts.SelectMany(host => Failures(site, host)), .. Members.SelectMany(member => WhileAway(site, member)),
        .. LineOutages(site),
    ];

    private static string NameOf(int member) => member == Witness ? "the witness" : SiteSize.Two.Hosts[member].Value;

    private static IEnumerable<EverydayEvent> Interruptions(EverydaySite site, int[] members, bool isLongToo)
    {
        foreach (var member in members)
        {
            foreach (var seconds in Lengths(8, 3, 30, 300))
            {
                var group = seconds < 10 ? "for up to 8 s" : "for 30 s or 5 min";
                yield return new($"a link drops {group}", $"the link of {NameOf(member)} drops for {seconds} s",
                    controls => controls.DropLink(member, seconds));
                yield return new($"a member stalls {group}", $"{NameOf(member)} stalls for {seconds} s",
                    controls => Stall(controls, member, seconds));
            }
            foreach (var seconds in Lengths(5, 1, 120))
                yield return new($"an agent is down for {(seconds < 10 ? "up to 5 s" : "2 min")}",
                    $"the agent of {NameOf(member)} crashes and is back after {seconds} s",
                    controls => CrashAgent(controls, member, seconds));
            foreach (var seconds in Lengths(25, 5, 180))
                yield return new($"the switch restarts for {(seconds < 60 ? "up to 55 s" : "3.5 min")}",
                    $"the switch restarts for {seconds} s, and the port of {NameOf(member)} takes 30 s more",
                    controls => Array.ForEach(Members, port => controls.DropLink(port, port == member ? seconds + 30 : seconds)));
            foreach (var seconds in Lengths(30, 300))
                yield return member == Witness
                    ? new("the witness restarts", $"the witness restarts for {seconds} s", controls => Reboot(controls, member, seconds))
                    : new("a fence device restarts", $"the fence device of {NameOf(member)} restarts for {seconds} s",
                        controls => controls.For(seconds, isDead => controls.Machine(member).BmcIsDead = isDead));
        }
        foreach (var seconds in Lengths(30, 300))
        {
            if (site.HasSharedStorage)
                yield return new("the storage restarts", $"the storage restarts for {seconds} s",
                    controls => controls.StopStorage(seconds));
            if (site.IsProxmox && members.Contains(Witness))
                yield return new("the QDevice stops", $"the QDevice stops for {seconds} s",
                    controls => controls.For(seconds, isDead => controls.World.Corosync.IsQDeviceDead = isDead));
        }

        IEnumerable<int> Lengths(int usual, params int[] others) => isLongToo ? others.Append(usual).Order() : [usual];
    }

    private static IEnumerable<EverydayEvent> LineOutages(EverydaySite site)
    {
        const string Group = "the witness's line fails";
        if (site.WitnessRoundTrip == TimeSpan.Zero) yield break;
        yield return new(Group, $"{Group} for 1800 s", controls => controls.DropLink(Witness, 1800));
        yield return new(Group, $"{Group} ten times, for 5 to 50 s", controls =>
        {
            foreach (var cut in Enumerable.Range(1, 10)) controls.After(cut * 55, () => controls.DropLink(Witness, cut * 5));
        });
    }

    private static IEnumerable<EverydayEvent> PowerFailures(EverydaySite site)
    {
        const string Together = "the power fails, and all return together";
        const string Apart = "the power fails, and they return up to 10 min apart";
        int[][] orders = [[0, 1, 2], [0, 2, 1], [1, 0, 2], [1, 2, 0], [2, 0, 1], [2, 1, 0]];
        foreach (var seconds in (int[])[10, 900])
        {
            var fails = $"the power fails for {seconds} s";
            yield return new(Together, fails, controls => FailPower(controls, _ => seconds));
            foreach (var order in orders)
                foreach (var gap in (int[])[40, 300])
                    yield return new(Apart, $"{fails}, and returns {gap} s apart to {string.Join(", ", order.Select(NameOf))}",
                        controls => FailPower(controls, member => seconds + (gap * Array.IndexOf(order, member))));
            foreach (var host in Hosts)
                foreach (var slower in (int[])[80, 300])
                    yield return new(Apart, $"{fails}, and {NameOf(host)} boots {slower} s longer", controls =>
                    {
                        controls.Machine(host).BootTime = TimeSpan.FromSeconds(HostBoot + slower);
                        FailPower(controls, _ => seconds);
                    });
            if (!site.HasSharedStorage) continue;
            yield return new(Apart, $"{fails}, and the storage is ready 600 s later", controls =>
            {
                FailPower(controls, _ => seconds);
                foreach (var host in Hosts) controls.For(seconds + 600, isMissing => controls.Machine(host).StorageMissing = isMissing);
            });
        }
    }

    private static IEnumerable<EverydayEvent> PlannedWork(int host)
    {
        foreach (var seconds in (int[])[HostBoot, 600])
        {
            yield return new("a host reboots cleanly", $"{NameOf(host)} reboots cleanly for {seconds} s",
                controls => Reboot(controls, host, seconds));
            yield return new("a host is away for repair", $"{NameOf(host)} is away for repair for {2 * seconds} s",
                controls => controls.TakeAway(host, 2 * seconds));
        }
    }

    private static IEnumerable<EverydayEvent> Failures(EverydaySite site, int host)
    {
        yield return Failure("a host crashes and reboots", "crashes and reboots", controls => controls.Crash(host));
        yield return Failure("a host hangs", "hangs", controls => controls.Machine(host).Freeze(kernelLives: false));
        foreach (var seconds in (int[])[30, 600])
            yield return Failure("a cord is pulled", $"loses its cord for {seconds} s",
                controls => controls.For(seconds, isOut => controls.Machine(host).Supply.SetCord(!isOut)));
        if (!site.IsProxmox) yield break;
        yield return Failure("a host crashes while the QDevice is stopped", "crashes while the QDevice is stopped", controls =>
        {
            controls.World.Corosync.IsQDeviceDead = true;
            controls.Crash(host);
        });

        EverydayEvent Failure(string group, string what, Action<SiteControls> play) =>
            new(group, $"{NameOf(host)} {what}", play) { FailedHost = host };
    }

    private static IEnumerable<EverydayEvent> WhileAway(EverydaySite site, int away) =>
        from brief in Interruptions(site, [.. Members.Except([away])], isLongToo: false)
        select new EverydayEvent(
            $"a short event while {(away == Witness ? "the witness" : "a host")} is away",
            $"while {NameOf(away)} is away, {brief.Name}",
            controls =>
            {
                controls.TakeAway(away, 200);
                controls.After(60, () => brief.Play(controls));
            })
        {
            BeginsWithAllMembers = false,
        };

    private static void Stall(SiteControls controls, int member, int seconds)
    {
        controls.Machine(member).Freeze();
        controls.After(seconds, controls.Machine(member).Thaw);
    }

    private static void CrashAgent(SiteControls controls, int member, int seconds)
    {
        controls.World.Members[member].KillAgent();
        controls.After(seconds, controls.World.Members[member].StartAgent);
    }

    private static void Reboot(SiteControls controls, int member, int seconds)
    {
        controls.Machine(member).BootTime = TimeSpan.FromSeconds(seconds);
        controls.ShutDown(member, controls.Machine(member).PowerOn);
    }

    private static void FailPower(SiteControls controls, Func<int, int> secondsOf)
    {
        foreach (var member in Members) controls.For(secondsOf(member), isOut => controls.Machine(member).Supply.SetMains(!isOut));
    }
}

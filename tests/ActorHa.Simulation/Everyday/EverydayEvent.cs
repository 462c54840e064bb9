using ActorHa.World;
using static ActorHa.Simulation.Everyday.SiteControls;

namespace ActorHa.Simulation.Everyday;

/// <summary>Something that happens to a site while nobody attends.</summary>
/// <param name="Group">Its row in the manual.</param>
/// <param name="Name">The event with its member and its length.</param>
/// <param name="Play">Begins it.</param>
public sealed record EverydayEvent(string Group, string Name, Action<SiteControls> Play)
{
    /// <summary>Two rows that the table of damaged sites shows too.</summary>
    public const string Hang = "a host hangs", PulledCord = "a cord is pulled";

    /// <summary>The row of the events in which only etcd has a fault.</summary>
    private const string EtcdTrouble = "etcd is slow or down on both hosts";

    /// <summary>The row of the drops that end just after <c>suspect-after</c>.</summary>
    private const string MediumDrop = "a link drops for 11 to 29 s";

    /// <summary>The row of the longer drops.</summary>
    private const string LongDrop = "a link drops for 30 s";

    // The times that the manual states, in seconds. They are not read from the product, so that a changed timer fails the table.
    private const int LosesNothingWithin = 120;
    private const int ReplicaStartsWithin = 240;
    private const int IsolationLimit = 120;
    private const int WatchdogTimeout = 10;
    private const int SurvivesWithoutMajority = 60;

    private static readonly int[] Hosts = [0, 1];
    private static readonly int[] Members = [0, 1, Witness];

    /// <summary>The host that fails, if any. Its guests must be back sooner than without ActorHa, or a person must be called.</summary>
    public int? FailedHost { get; init; }

    /// <summary>
    /// The host that hands its guests to the other before that is shut down too, if any. Both sites restart those guests, and their
    /// time on the other host counts only as the 60 s of one more boot.
    /// </summary>
    public int? FirstToShutDown { get; init; }

    /// <summary>The seconds within which the failed host's guest must be started, if the manual promises that.</summary>
    public int? StartsWithin { get; init; }

    /// <summary>The only prices that it may pay. Any other worse result fails the table.</summary>
    public Prices MayPay { get; init; }

    /// <summary>Whether it happens while another part of the site is away.</summary>
    public bool HasSecondFault { get; init; }

    /// <summary>The lasting fault that comes before it, if any.</summary>
    public Damage? Damage { get; init; }

    /// <summary>All events that can happen to this site while it is sound.</summary>
    public static IEnumerable<EverydayEvent> On(EverydaySite site) =>
    [
        .. Interruptions(site, Members, isLongToo: true),
        .. Hosts.SelectMany(host => MoreDrops(site, host)),
        .. EtcdFaults(),
        .. PowerFailures(site),
        .. Hosts.SelectMany(host => UpsShutdowns(site, host)),
        .. Hosts.SelectMany(PlannedWork),
        .. Hosts.SelectMany(host => Failures(site, host)),
        .. site.IsDeviceVariant ? [] : Hosts.SelectMany(SharedDips),
        .. site.IsDeviceVariant ? [] : Members.SelectMany(member => WhileAway(site, member)),
        .. LineOutages(site),
    ];

    private static string NameOf(int member) => member == Witness ? "the witness" : SiteSize.Two.Hosts[member].Value;

    private static IEnumerable<EverydayEvent> Interruptions(EverydaySite site, int[] members, bool isLongToo)
    {
        foreach (var member in members)
        {
            foreach (var seconds in Lengths(8, 3, 30, 300))
            {
                yield return Drop(site, member, seconds);
                yield return Stall(site, member, seconds);
            }
            foreach (var seconds in Lengths(5, 1, 120))
                yield return new($"an agent is down for {(seconds < 10 ? "up to 5 s" : "2 min")}",
                    $"the agent of {NameOf(member)} crashes and is back after {seconds} s",
                    controls => controls.CrashAgent(member, seconds))
                {
                    MayPay = member != Witness && seconds > WatchdogTimeout ? Prices.Reset : Prices.None,
                };
            foreach (var seconds in Lengths(25, 5, 180))
                yield return new($"the switch restarts for {(seconds < 60 ? "up to 55 s" : "3.5 min")}",
                    $"the switch restarts for {seconds} s, and the port of {NameOf(member)} takes 30 s more",
                    controls => controls.RestartSwitch(member, seconds))
                {
                    MayPay = !site.HasSecondLink && seconds > SurvivesWithoutMajority ? Prices.Reset : Prices.None,
                };
            foreach (var seconds in Lengths(30, 300))
                yield return member == Witness
                    ? new("the witness restarts", $"the witness restarts for {seconds} s", controls => controls.Reboot(member, seconds))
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

    private static EverydayEvent Drop(EverydaySite site, int member, int seconds)
    {
        var group = seconds switch
        {
            < 10 => "a link drops for up to 9 s",
            < 30 => MediumDrop,
            30 => LongDrop,
            _ => "a link drops for 5 min",
        };
        return new(group, $"the link of {NameOf(member)} drops for {seconds} s", controls => controls.DropLink(member, seconds))
        {
            MayPay = member == Witness ? Prices.None : PricesOfDrop(site, seconds),
        };
    }

    private static EverydayEvent Stall(EverydaySite site, int member, int seconds)
    {
        var length = seconds switch
        {
            < 10 => "up to 8 s",
            < 30 => "11 to 29 s",
            _ => "30 s or 5 min",
        };
        return new($"a member stalls for {length}", $"{NameOf(member)} stalls for {seconds} s", controls => controls.Stall(member, seconds))
        {
            MayPay = member != Witness && seconds >= site.SuspectAfter ? Prices.Fence | Prices.Reset : Prices.None,
        };
    }

    private static Prices PricesOfDrop(EverydaySite site, int seconds)
    {
        if (site.HasSecondLink) return seconds > IsolationLimit ? Prices.Fence : Prices.None;

        // Nobody reaches the BMC of a host whose port is down, so only its watchdog can fence it.
        if (site.BmcSharesPort) return seconds > SurvivesWithoutMajority ? Prices.Fence | Prices.Reset : Prices.None;
        if (seconds > site.SuspectAfter + EverydaySite.WaitForHost.TotalSeconds) return Prices.Fence | Prices.Loss;
        return seconds >= site.SuspectAfter ? Prices.Fence : Prices.None;
    }

    private static IEnumerable<EverydayEvent> MoreDrops(EverydaySite site, int host)
    {
        foreach (var seconds in (int[])[9, 11, 13, 20, 29]) yield return Drop(site, host, seconds);
        if (site.HasReplicas)
            foreach (var seconds in (int[])[11, 20, 29]) yield return Stall(site, host, seconds);
        foreach (var (seconds, gap) in ((int, int)[])[(3, 2), (8, 5)])
            yield return new("a link drops four times for up to 8 s",
                $"the link of {NameOf(host)} drops four times for {seconds} s, {gap} s apart",
                controls =>
                {
                    foreach (var drop in Enumerable.Range(0, 4))
                        controls.After(drop * (seconds + gap), () => controls.DropLink(host, seconds));
                });
    }

    private static IEnumerable<EverydayEvent> EtcdFaults()
    {
        foreach (var seconds in (int[])[20, 120])
            yield return OnBothHosts("needs 6 s for a sync", seconds,
                (world, host, isSlow) => world.Journal.SlowDisk(host, TimeSpan.FromSeconds(isSlow ? 6 : 0)));
        foreach (var seconds in (int[])[5, 12, 120])
            yield return OnBothHosts("is down", seconds, (_, host, isDown) => host.EtcdUp = !isDown);

        static EverydayEvent OnBothHosts(string what, int seconds, Action<WorldModel, SimMember, bool> setFault) =>
            new(EtcdTrouble, $"etcd {what} on both hosts for {seconds} s", controls =>
            {
                foreach (var host in controls.World.Hosts) controls.For(seconds, isOn => setFault(controls.World, host, isOn));
            });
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
        const Prices OfALateMember = Prices.Fence | Prices.Loss | Prices.Majority | Prices.BootWait;
        int[] lengths = site.IsDeviceVariant ? [10] : [10, 900];
        int[][] orders = [[0, 1, 2], [0, 2, 1], [1, 0, 2], [1, 2, 0], [2, 0, 1], [2, 1, 0]];
        foreach (var seconds in lengths)
        {
            var fails = $"the power fails for {seconds} s";
            yield return new(Together, fails, controls => controls.FailPower(_ => seconds));
            foreach (var order in orders)
                foreach (var gap in (int[])[40, 300])
                    yield return new(Apart, $"{fails}, and returns {gap} s apart to {string.Join(", ", order.Select(NameOf))}",
                        controls => controls.FailPower(member => seconds + (gap * Array.IndexOf(order, member))))
                    {
                        MayPay = OfALateMember,
                    };
            foreach (var host in Hosts)
                foreach (var slower in (int[])[80, 300])
                    yield return new(Apart, $"{fails}, and {NameOf(host)} boots {slower} s longer", controls =>
                    {
                        controls.Machine(host).BootTime = TimeSpan.FromSeconds(HostBoot + slower);
                        controls.FailPower(_ => seconds);
                    })
                    {
                        MayPay = OfALateMember,
                    };
            if (!site.HasSharedStorage) continue;
            yield return new(Apart, $"{fails}, and the storage is ready 600 s later", controls =>
            {
                controls.FailPower(_ => seconds);
                foreach (var host in Hosts) controls.For(seconds + 600, isMissing => controls.Machine(host).StorageMissing = isMissing);
            });
        }
    }

    private static IEnumerable<EverydayEvent> UpsShutdowns(EverydaySite site, int first)
    {
        const string Group = "a UPS shuts the hosts down in turn";
        var name = $"{Group}, {NameOf(first)} first, and cuts its output";
        yield return new(Group, name, controls => ShutDownInTurn(controls, first)) { FirstToShutDown = first };
        if (site.Devices is not [DeviceKind.Plug]) yield break;
        yield return new($"{Group}, without a QDevice", $"without a QDevice, {name}", controls =>
        {
            controls.World.Corosync.HasQDevice = false;
            controls.After(30, () => ShutDownInTurn(controls, first));
        })
        {
            FirstToShutDown = first,
            MayPay = Prices.OffUntilTheOthersBoot,
            HasSecondFault = true,
        };
    }

    private static IEnumerable<EverydayEvent> PlannedWork(int host)
    {
        foreach (var seconds in (int[])[HostBoot, 600])
        {
            yield return new("a host reboots cleanly", $"{NameOf(host)} reboots cleanly for {seconds} s",
                controls => controls.Reboot(host, seconds));
            yield return new("a host is away for repair", $"{NameOf(host)} is away for repair for {2 * seconds} s",
                controls => controls.TakeAway(host, 2 * seconds));
        }
    }

    private static IEnumerable<EverydayEvent> Failures(EverydaySite site, int host)
    {
        const string Dips = "has a dip in its supply";
        yield return Failure("a host crashes and reboots", "crashes and reboots", controls => controls.Crash(host));
        yield return Failure(Hang, "hangs", controls => controls.Machine(host).Freeze(kernelLives: false));
        yield return WithoutSupply(PulledCord, "loses its cord", 30);
        yield return WithoutSupply(PulledCord, "loses its cord", 600) with { StartsWithin = site.HasReplicas ? ReplicaStartsWithin : null };
        foreach (var seconds in (int[])[1, 5]) yield return WithoutSupply("one host's supply dips for up to 5 s", Dips, seconds);
        if (site.HasReplicas)
        {
            foreach (var seconds in (int[])[10, 14]) yield return WithoutSupply("one host's supply dips for 10 to 14 s", Dips, seconds);
            var quickBoot = Failure("a host hangs, and boots in 40 s", "hangs, and boots in 40 s", controls =>
            {
                controls.Machine(host).BootTime = TimeSpan.FromSeconds(40);
                controls.Machine(host).Freeze(kernelLives: false);
            });
            yield return quickBoot with { StartsWithin = 120 };
            foreach (var seconds in (int[])[30, 60, LosesNothingWithin])
                yield return Failure(
                    "a host has no power for up to 2 min, and boots in 40 s",
                    $"has no power for {seconds} s, and boots in 40 s",
                    controls =>
                    {
                        controls.Machine(host).BootTime = TimeSpan.FromSeconds(40);
                        controls.PullCord(host, seconds);
                    });
        }

        // The result depends on the second in which the power returns. The first host has more to lose, so it gets each of them.
        foreach (var seconds in host == 0 ? Enumerable.Range(16, 6) : [18])
            yield return WithoutSupply("a cord returns after 16 to 21 s", Dips, seconds);
        if (!site.IsProxmox) yield break;
        var withoutVote = Failure("a host crashes while the QDevice is stopped", "crashes while the QDevice is stopped", controls =>
        {
            controls.World.Corosync.IsQDeviceDead = true;
            controls.Crash(host);
        });
        yield return withoutVote with { MayPay = Prices.Fence | Prices.StaysOff, HasSecondFault = true };

        EverydayEvent WithoutSupply(string group, string what, int seconds) =>
            Failure(group, $"{what} for {seconds} s", controls => controls.PullCord(host, seconds)) with
            {
                MayPay = seconds > LosesNothingWithin ? Prices.Fence | Prices.Loss : Prices.Fence,
            };

        EverydayEvent Failure(string group, string what, Action<SiteControls> play) =>
            new(group, $"{NameOf(host)} {what}", play) { FailedHost = host, MayPay = Prices.Fence };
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
            HasSecondFault = true,
        };

    /// <summary>The other host cannot tell these from being cut off itself.</summary>
    private static IEnumerable<EverydayEvent> SharedDips(int host)
    {
        yield return WithHost("the switch", controls => Array.ForEach(Members, port => controls.DropLink(port, seconds: 50)));
        yield return WithHost("the witness", controls => controls.PullCord(Witness, seconds: 1));

        EverydayEvent WithHost(string other, Action<SiteControls> dip) =>
            new($"{other} and one host share a dip", $"{other} and {NameOf(host)} lose their power for 1 s", controls =>
            {
                dip(controls);
                controls.PullCord(host, seconds: 1);
            })
            {
                MayPay = Prices.Fence | Prices.Reset | Prices.Majority,
                HasSecondFault = true,
            };
    }

    private static void ShutDownInTurn(SiteControls controls, int first)
    {
        // The first host is off before its guests have started on the second, so it cannot vote for those starts.
        controls.ShutDown(first, () => { }, offWithin: 0.002);
        controls.After(120, () => controls.ShutDown(1 - first, () => { }));
        controls.After(215, () => controls.ShutDown(Witness, () => { }));
        controls.After(220, () => controls.FailPower(_ => 30));
    }
}

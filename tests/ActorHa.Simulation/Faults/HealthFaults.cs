using System.Collections.Immutable;
using ActorHa.Core;
using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>Sick guests, cut paths to them, and failing disks, on sites whose VMs have health blocks.</summary>
public static class HealthFaults
{
    /// <summary>Seconds within which the journal must say that a healthy guest answers.</summary>
    private const int AnswersWithin = 90;

    internal static readonly ImmutableArray<FaultKind> All =
    [
        .. Enum.GetValues<Sickness>().Except([Sickness.None, Sickness.IoError]).Select(Sick),
        new("service dies at every start", "health", 0, Whom.Host, (w, m, f) =>
        {
            var vm = VmFaults.Vm(w, f);
            var end = With(w, w.Guests.Incurable, (m.Name, vm));
            return end + (() => Cure(w, m, p => p.Vm == vm && p.Guest.Sickness == Sickness.DeadService));
        }),
        new("path to the guests is cut", "health", 0, Whom.Member, (w, m, _) => With(w, w.Guests.PathCut, m.Name)),
        new("guests' bridge is down", "health", 0, Whom.Host, (w, m, _) => With(w, w.Guests.BridgeDown, m.Name)),
        new("disks give I/O errors", "health", 0, Whom.Host, (w, m, _) => With(w, w.Guests.DiskErrors, m.Name)),
        new("disk is full", "health", 0, Whom.Nobody, (w, _, f) => With(w, w.Guests.DiskFull, VmFaults.Vm(w, f))),
    ];

    /// <summary>Gives most VMs of the site a random health block.</summary>
    public static Variant Vary(Variant variant, int seed) =>
        variant with { Change = variant.Change + (site => AddChecks(site, new Random(seed))) };

    /// <summary>The same for a configuration.</summary>
    public static void AddChecks(Site.Builder site, Random own)
    {
        ProbeKind[][] probes = [[], [ProbeKind.Tcp], [ProbeKind.Tcp], [ProbeKind.GuestAgent], [ProbeKind.Tcp, ProbeKind.GuestAgent]];
        foreach (var vm in site.Vms.Keys.Order().Take(4).Where(_ => own.Next(5) > 0).ToList())
        {
            var moves = own.Next(2) == 0;
            var health = HealthStories.Health(probes[own.Next(probes.Length)]) with
            {
                Action = (HealthAction)Math.Min(own.Next(5), 2),
                Restarts = own.Next(3),
                ResetWindow = TimeSpan.FromMinutes(2),
                StorageMoveAfter = moves ? TimeSpan.FromSeconds(10) : null,
                StorageFence = moves && own.Next(2) == 0,
            };
            site.Vms[vm] = site.Vms[vm] with { Health = health };
        }
    }

    /// <summary>Two to five faults, most of them long enough to be acted on.</summary>
    public static IEnumerable<Fault> Draw(Random own, double within)
    {
        for (var left = 2 + own.Next(4); left > 0; left--)
        {
            var kind = own.Next(10) == 0 ? Catalogue.Of("storage stalls") : All[own.Next(All.Length)];
            var member = own.Next(kind.Whom == Whom.Member ? 3 : 2);
            yield return new Fault(own.NextDouble() * within, kind.Name, member, own.NextDouble() * 120, own.Next(1 << 20));
        }
    }

    /// <summary>I6: once all faults are over, every guest on a working host is resumed, and is recorded as answering.</summary>
    public static void DemandAnswers(WorldModel world)
    {
        for (var seconds = 0; Silent(world) is { } vm; seconds++)
        {
            if (seconds == AnswersWithin)
            {
                world.Audit.Breach("I6", $"{vm} does not answer {AnswersWithin} s after all faults have ended");
                return;
            }
            world.Run(1);
        }
    }

    private static VmName? Silent(WorldModel world)
    {
        var s = world.Journal.State;
        foreach (var host in world.Hosts.Where(h => h is { Machine.Runs: true, Mind.View.Quorate: true } && s.Host(h.Name).IsFit))
            foreach (var process in host.Machine.Processes.Where(p => s.Owns(host.Name, p.Vm) && s.Vm(p.Vm).Search is null))
                if (process.Guest.Sickness == Sickness.IoError || (s.Vm(process.Vm).Active && !s.Answers(process.Vm))) return process.Vm;
        return null;
    }

    private static FaultKind Sick(Sickness sickness) => new($"guest: {sickness}", "health", 0, Whom.Host, (w, m, f) =>
    {
        if (VmFaults.One(m, f) is not { Guest.Sickness: Sickness.None } process) return null;
        w.Guests.Set(m, process, sickness);

        // The guest may have been migrated meanwhile.
        return () =>
        {
            foreach (var host in w.Hosts) Cure(w, host, p => p.Vm == process.Vm && p.Guest.Sickness == sickness);
            Cure(w, m, p => p.Pid == process.Pid);
        };
    });

    private static void Cure(WorldModel w, SimMember host, Func<SimProcess, bool> which)
    {
        foreach (var process in host.Machine.Processes.Where(which)) w.Guests.Set(host, process, Sickness.None);
    }

    private static Action With<T>(WorldModel w, HashSet<T> set, T item)
    {
        set.Add(item);
        w.Guests.FailWrites();
        return () => set.Remove(item);
    }
}

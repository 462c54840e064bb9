using System.Collections.Immutable;

namespace ActorHa.Core;

/// <summary>Stores in the view what this member's own actors and monitors report.</summary>
internal sealed class LocalReports
{
    /// <summary>The descriptions from which <see cref="View.Described"/> was built.</summary>
    private ImmutableArray<VmDescription> _descriptions = [];

    public View Apply(LocalReport message, ClusterState s, View v, Instant now) => message switch
    {
        LinksReported report => v with { Links = report.Links },
        VotersProbed report => SilentVoters.Learn(v, report, now),
        FenceProgressReported report => v with { Fencers = v.Fencers.SetItem(report.Host, report.Report) },
        ProtectionReported report => v.MayFence(s) ? WithProtection(v, report.Host, report.Protection) : v,
        FalseOffReported report => v with { FalseOffs = v.FalseOffs.SetItem(report.Host, report.Finding) },
        VmStatusReported report => v with
        {
            Vms = v.Vms.SetItem(report.Vm, report.Seen),
            UnusedReplicas = FailoverUndo.Observe(v, report.Vm, report.Seen),
        },
        VmsDescribed report => WithDescriptions(v, report.Vms),
        DeviceVoteReported report => v with { DeviceVote = report.Vote },
        GuestsListed report => v with { Listed = report },
        MissingResourcesReported report => v with { Lacks = v.Lacks.Looked(report.Missing, now) },
        FailoverLacksReported report => v with { FailoverLacks = v.FailoverLacks.Looked(report.Missing, now) },
        StorageReported report =>
            v with { Storage = SenderClocks.WithArrivals(v, report, now), UnmanagedReplicas = report.UnmanagedReplicas },
        GuestHealthReported report => v with { Guests = report },
        SleepAbilityReported report => v with { CanSleep = report.CanSleep },
        HostHealthReported report => HostRecovery.HearOwn(v, report.Well, now) with { Well = report.Well, WhyUnwell = report.Detail },
        GiveBackReported report => v with { GiveBack = report },
        HistoryArchived report => v with { Growth = v.Growth with { Archived = report.Position } },
        StopBegun => v with { Stopping = true },
    };

    private static View WithProtection(View v, MemberName host, Protection check)
    {
        var before = v.Protections.GetValueOrDefault(host);
        var isAnswered = check.Ready || !check.Readings.IsEmpty;
        var followed = check with
        {
            ReadyAt = check.Ready ? check.At : before?.ReadyAt,
            UnansweredSince = isAnswered ? null : before?.UnansweredSince ?? check.At,
        };
        return v with { Protections = v.Protections.SetItem(host, followed) };
    }

    private View WithDescriptions(View v, ImmutableArray<VmDescription> descriptions)
    {
        // The rules cache what they derive from the descriptions for as long as the view has the same object.
        if (descriptions.SequenceEqual(_descriptions)) return v;
        _descriptions = descriptions;

        // While a VM's driver changes, both hypervisors may describe it.
        var distinct = descriptions.DistinctBy(description => description.Vm);
        return v with { Described = distinct.ToImmutableSortedDictionary(description => description.Vm, description => description) };
    }
}

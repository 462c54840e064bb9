using System.Diagnostics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Clustering;

/// <summary>Builds this member's status report for the other members.</summary>
/// <param name="version">Version of the agent.</param>
/// <param name="known">Returns the decision loop's state.</param>
/// <param name="store">The metrics of this member's etcd.</param>
/// <param name="certificate">The member's certificate's file; null = it has none.</param>
public sealed class LocalStatusProvider(string version, Func<DecisionSnapshot?> known, IStoreFigures store, string? certificate)
{
    private readonly long _began = Stopwatch.GetTimestamp();

    /// <summary>The state of this host's hypervisor hooks; null on a witness.</summary>
    public Func<HooksDto?> Hooks { get; set; } = () => null;

    /// <summary>The problems that the checks of this machine have found; null before they have run.</summary>
    public Func<IReadOnlyList<FindingDto>?> Findings { get; set; } = () => null;

    /// <summary>See <see cref="OwnWordDto.Bridges"/>.</summary>
    public IReadOnlyDictionary<string, bool>? Bridges { get; set; }

    /// <summary>The resources that this host lacks for VMs that it might have to take over.</summary>
    public Func<IReadOnlyDictionary<string, string>?> Lacks { get; set; } = () => null;

    /// <summary>The needs of those VMs that this host cannot check.</summary>
    public Func<IReadOnlyDictionary<string, string>?> UncheckedNeeds { get; set; } = () => null;

    /// <summary>The address of its dashboard for other machines.</summary>
    public string? Dashboard { get; set; }

    /// <summary>For how long this agent has been running.</summary>
    public TimeSpan Uptime => Stopwatch.GetElapsedTime(_began);

    /// <summary>Builds the current report.</summary>
    public OwnWordDto Report()
    {
        var runs = (long)Uptime.TotalMilliseconds;
        var etcd = store.Now is { } s ? new StoreDto(s.Version, s.Leads, Round(s.Sync), Round(s.SlowSync), s.Bytes) : null;
        var report = new OwnWordDto(version, runs, [], [], etcd, CertificateEnds(), [], Hooks())
        {
            Findings = Findings(),
            Bridges = Bridges,
            Clock = DateTimeOffset.UtcNow,
            Lacks = Lacks(),
            UncheckedNeeds = UncheckedNeeds(),
            Dashboard = Dashboard,
        };
        return known()?.View is not { } view ? report : report with
        {
            Aliases = Aliases(view),
            Hears = [.. view.Peers.Where(p => p.Value.IsHeard).Select(p => p.Key.Value)],
            Checks = [.. view.Protections.Select(p => Check(p.Key, p.Value, view.Now))],
            Vms = [.. view.Vms.Where(vm => vm.Value.Condition == VmCondition.Running).Select(vm => vm.Key.Value)],
        };
    }

    private static Dictionary<string, string>? Aliases(View view)
    {
        var aliases = view.Described.Values.Where(vm => vm.Alias is not null).ToDictionary(vm => vm.Vm.Value, vm => vm.Alias!);
        return aliases.Count > 0 ? aliases : null;
    }

    private static FenceCheckDto Check(MemberName host, Protection check, Instant now) =>
        new(host.Value, check.Ready, check.Detail, (long)(now - check.At).TotalMilliseconds, (long?)check.RoundTrip?.TotalMilliseconds)
        {
            AnsweringLevels = check.Readings.Count,
            IdentifiesHost = check.IdentifiesHost,
        };

    private static double Round(TimeSpan time) => Math.Round(time.TotalMilliseconds, 1);

    private DateTimeOffset? CertificateEnds()
    {
        try
        {
            if (certificate is null) return null;
            using var own = X509CertificateLoader.LoadCertificateFromFile(certificate);
            return own.NotAfter.ToUniversalTime();
        }
        catch (Exception e) when (e is CryptographicException or IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}

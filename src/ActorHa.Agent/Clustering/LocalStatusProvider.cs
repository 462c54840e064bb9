using System.Diagnostics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorHa.Agent.Quorum;
using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Clustering;

/// <summary>What this member says of itself, to whoever asks.</summary>
/// <param name="version">Version of the agent.</param>
/// <param name="known">What the mind knows.</param>
/// <param name="store">Figures of this member's etcd.</param>
/// <param name="certificate">Its certificate's file; null = it has none.</param>
public sealed class LocalStatusProvider(string version, Func<Snapshot?> known, IStoreFigures store, string? certificate)
{
    private readonly long _began = Stopwatch.GetTimestamp();

    /// <summary>What keeps others from starting VMs on this host; null on a witness.</summary>
    public Func<HooksDto?> Hooks { get; set; } = () => null;

    /// <summary>What the checks of this machine have found; null before they have run.</summary>
    public Func<IReadOnlyList<FindingDto>?> Findings { get; set; } = () => null;

    /// <summary>See <see cref="OwnWordDto.Bridges"/>.</summary>
    public IReadOnlyDictionary<string, bool>? Bridges { get; set; }

    /// <summary>What this host lacks for VMs that it might have to take over.</summary>
    public Func<IReadOnlyDictionary<string, string>?> Lacks { get; set; } = () => null;

    /// <summary>The address of its dashboard for other machines.</summary>
    public string? Dashboard { get; set; }

    /// <summary>The word now.</summary>
    public OwnWordDto Say()
    {
        var runs = (long)Stopwatch.GetElapsedTime(_began).TotalMilliseconds;
        var etcd = store.Now is { } s ? new StoreDto(s.Version, s.Leads, Round(s.Sync), Round(s.SlowSync), s.Bytes) : null;
        var word = new OwnWordDto(version, runs, [], [], etcd, CertificateEnds(), [], Hooks())
        {
            Findings = Findings(),
            Bridges = Bridges,
            Clock = DateTimeOffset.UtcNow,
            Lacks = Lacks(),
            Dashboard = Dashboard,
        };
        return known()?.View is not { } view ? word : word with
        {
            Hears = [.. view.Peers.Where(p => p.Value.IsHeard).Select(p => p.Key.Value)],
            Checks = [.. view.Protections.Select(p => Check(p.Key, p.Value, view.Now))],
            Vms = [.. view.Vms.Where(vm => vm.Value.Condition == VmCondition.Running).Select(vm => vm.Key.Value)],
        };
    }

    private static FenceCheckDto Check(MemberName host, Protection check, Instant now) =>
        new(host.Value, check.Ready, check.Detail, (long)(now - check.At).TotalMilliseconds, (long?)check.RoundTrip?.TotalMilliseconds)
        {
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

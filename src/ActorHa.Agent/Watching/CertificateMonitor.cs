using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Watching;

/// <summary>
/// Raises alarms for certificates that will expire or have expired, which would otherwise show only as a silent member. It reads this
/// member's and the CA's from their files, and checks those that the other members present.
/// </summary>
public sealed class CertificateMonitor
{
    private const string Authority = "the CA certificate";

    private static readonly TimeSpan WarnBefore = TimeSpan.FromDays(30);
    private static readonly TimeSpan ReadAgain = TimeSpan.FromSeconds(10);

    /// <summary>Open connections outlive their certificates, so the cluster seems healthy until one drops.</summary>
    private static readonly AlarmDto NoTolerance =
        new("no-tolerance", "a certificate is not valid: no fault tolerance left, a dropped connection cannot be reopened");

    private readonly MemberName _self;
    private readonly TlsFiles? _files;
    private readonly Func<IReadOnlyDictionary<MemberName, CertificateTerm>> _shown;
    private readonly TimeProvider _time;
    private volatile IReadOnlyList<(string Whose, CertificateTerm Term)> _own = [];

    /// <summary>Reads this member's files for the first time.</summary>
    /// <param name="self">This member.</param>
    /// <param name="files">The member's certificate files; null = the members use none.</param>
    /// <param name="shown">Returns the validity of the certificates that the members present.</param>
    /// <param name="time">The wall clock.</param>
    public CertificateMonitor(
        MemberName self, TlsFiles? files, Func<IReadOnlyDictionary<MemberName, CertificateTerm>> shown, TimeProvider time)
    {
        (_self, _files, _shown, _time) = (self, files, shown, time);
        Read();
    }

    /// <summary>The alarms about this member's own files. Reading them never waits for a disk, because quorum probes carry them.</summary>
    public IReadOnlyList<AlarmDto> Own => [.. Judge(_own)];

    /// <summary>The alarms about all known certificates, and one about the lost fault tolerance if any is invalid.</summary>
    public IReadOnlyList<AlarmDto> All => [.. Judge(Known).Distinct().Concat(WhyNobodyAnswers is null ? [] : [NoTolerance])];

    /// <summary>Describes a certificate that has expired or is not valid yet; null if there is none.</summary>
    public string? WhyNobodyAnswers
    {
        get
        {
            var now = _time.GetUtcNow();
            var bad = Known.FirstOrDefault(c => now > c.Term.Until || now < c.Term.From);
            return bad.Term is null ? null : Describe(bad.Whose, bad.Term, now);
        }
    }

    private IEnumerable<(string Whose, CertificateTerm Term)> Known =>
        _files is null ? [] : _own.Concat(_shown().OrderBy(m => m.Key).Select(m => (NameOf(m.Key), m.Value)));

    /// <summary>Rereads the files periodically until cancelled, to notice a renewal.</summary>
    public Task RunAsync(CancellationToken cancel) => PeriodicLoop.RunAsync(ReadAgain, TimeProvider.System, Read, cancel);

    private static string NameOf(MemberName member) => $"the certificate of {member}";

    private IEnumerable<AlarmDto> Judge(IEnumerable<(string Whose, CertificateTerm Term)> certificates)
    {
        var now = _time.GetUtcNow();
        foreach (var (whose, term) in certificates)
            if (Describe(whose, term, now) is { } because) yield return AlarmKind.Certificate.Raise(because, whose);
    }

    /// <summary>The alarm's text for a certificate; null if it needs none.</summary>
    private string? Describe(string whose, CertificateTerm term, DateTimeOffset now)
    {
        // The steps depend on how the cluster was set up: after actorha init, certificates should have renewed themselves.
        const string remedy = "actorha alarm certificate says how to replace it";
        if (now > term.Until) return $"{whose} expired on {Day(term.Until)}: {remedy}";
        if (now < term.From)
            return $"{whose} is not valid before {Day(term.From)}, and the clock of {_self} says {Day(now)}: check timedatectl";
        var validity = term.Until - term.From;
        var soon = validity / 3 < WarnBefore ? validity / 3 : WarnBefore;
        if (term.Until - now >= soon) return null;
        return $"{whose} expires on {Day(term.Until)}, after which connections fail: {remedy}";
    }

    private static string Day(DateTimeOffset at) => $"{at.UtcDateTime:yyyy-MM-dd HH:mm}Z";

    /// <summary>Reads the files. If one is half written, the previous result stays.</summary>
    private void Read()
    {
        if (_files is null) return;
        try
        {
            using var own = X509CertificateLoader.LoadCertificateFromFile(_files.CertificateFile);
            _own = [(NameOf(_self), Term(own)), .. Signers(own, _files.CaFile).Select(term => (Authority, term))];
        }
        catch (Exception e) when (e is CryptographicException or IOException or UnauthorizedAccessException)
        {
            // The parts that use the certificates report this failure.
        }
    }

    /// <summary>
    /// The validity of the CAs in this certificate's chain. Other CAs in the file are being replaced, and may expire. If no chain can be
    /// built, all are returned.
    /// </summary>
    private static List<CertificateTerm> Signers(X509Certificate2 own, string file)
    {
        var authorities = CaCertificateFile.Read(File.ReadAllBytes(file));
        using var chain = new X509Chain { ChainPolicy = CaCertificateFile.Trust(authorities) };
        chain.ChainPolicy.DisableCertificateDownloads = true;
        if (authorities.Count > 1) _ = chain.Build(own);
        var links = chain.ChainElements.Select(link => link.Certificate).ToList();
        List<CertificateTerm> terms = [.. (links.Count > 1 ? links.Skip(1) : authorities).Select(Term)];
        foreach (var certificate in links.Concat(authorities)) certificate.Dispose();
        return terms;
    }

    private static CertificateTerm Term(X509Certificate2 certificate) => new(certificate.NotBefore, certificate.NotAfter);
}

using ActorHa.Agent.Tests.Clustering;
using ActorHa.Agent.Watching;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Ports;
using ActorHa.TestKit;

namespace ActorHa.Agent.Tests.Watching;

/// <summary>A certificate's end is told long before, by name and day, and named as the reason after it.</summary>
public sealed class CertificateMonitorTests : IDisposable
{
    private static readonly MemberName Self = new("applejack"), Witness = new("witness");
    private readonly TestPki _pki = new();
    private readonly FakeTimeProvider _time = new();
    private CertificateTerm _shown;

    public CertificateMonitorTests()
    {
        _time.Advance(DateTimeOffset.UtcNow - _time.GetUtcNow());
        _shown = new(_time.GetUtcNow().AddDays(-1), _time.GetUtcNow().AddYears(10));
    }

    public void Dispose() => _pki.Dispose();

    private CertificateMonitor Watch() =>
        new(Self, _pki.Make(Self.Value), () => new Dictionary<MemberName, CertificateTerm> { [Witness] = _shown }, _time);

    private string[] Says() => [.. Watch().All.Select(a => a.Because.Split(':')[0])];

    [Fact]
    public void An_expiry_is_reported_thirty_days_ahead_or_at_a_third_of_a_shorter_validity()
    {
        var now = _time.GetUtcNow();
        _shown = new(now.AddDays(-335), now.AddDays(31));
        Assert.DoesNotContain(Says(), s => s.Contains("witness", StringComparison.Ordinal));
        _shown = new(now.AddDays(-335), now.AddDays(29));
        Assert.Contains(Says(), s => s.StartsWith("the certificate of witness expires on ", StringComparison.Ordinal));
        _shown = new(now.AddSeconds(-39), now.AddSeconds(21));
        Assert.DoesNotContain(Says(), s => s.Contains("witness", StringComparison.Ordinal));
        _shown = new(now.AddSeconds(-41), now.AddSeconds(19));
        Assert.Contains(Says(), s => s.StartsWith("the certificate of witness expires on ", StringComparison.Ordinal));
    }

    [Fact]
    public void An_expired_certificate_is_named_as_the_reason_for_silence()
    {
        Assert.Null(Watch().WhyNobodyAnswers);
        _shown = new(_time.GetUtcNow().AddDays(-9), _time.GetUtcNow().AddMinutes(-1));
        Assert.StartsWith("the certificate of witness expired on ", Watch().WhyNobodyAnswers, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(-1, true)]
    public void An_expired_certificate_leaves_no_fault_tolerance(int minutesLeft, bool isSaid)
    {
        _shown = new(_time.GetUtcNow().AddDays(-9), _time.GetUtcNow().AddMinutes(minutesLeft));
        Assert.Equal(isSaid, Watch().All.Any(a => a.Name == "no-tolerance"));
    }

    [Fact]
    public void A_clock_in_the_past_is_distinguished_from_an_expired_certificate()
    {
        var early = new FakeTimeProvider();
        var shown = new Dictionary<MemberName, CertificateTerm> { [Witness] = _shown };
        var watch = new CertificateMonitor(Self, _pki.Make(Self.Value), () => shown, early);
        Assert.Contains("is not valid before", watch.WhyNobodyAnswers, StringComparison.Ordinal);
        Assert.Contains("the clock of applejack says 2001-02-03 04:05Z", watch.WhyNobodyAnswers, StringComparison.Ordinal);
    }

    /// <summary>While one takes the place of another the file holds both, in any order.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Only_the_CA_that_signed_the_certificate_is_checked(bool isFirst)
    {
        using var ending = new TestPki(life: TimeSpan.FromHours(49));
        var (old, renewed) = (ending.Make(Self.Value, _time.GetUtcNow().AddMinutes(30)), _pki.Make(Self.Value));
        string[] both = [File.ReadAllText(old.CaFile), File.ReadAllText(renewed.CaFile)];
        bool IsTold(TlsFiles files)
        {
            File.WriteAllLines(files.CaFile, isFirst ? both : both.Reverse());
            var watch = new CertificateMonitor(Self, files, () => new Dictionary<MemberName, CertificateTerm>(), _time);
            return watch.Own.Any(a => a.Because.StartsWith("the CA certificate expires", StringComparison.Ordinal));
        }
        Assert.True(IsTold(old));
        Assert.False(IsTold(renewed));
    }

    [Fact]
    public void A_member_without_certificates_raises_no_certificate_alarm() =>
        Assert.Empty(
            new CertificateMonitor(Self, null, () => new Dictionary<MemberName, CertificateTerm> { [Witness] = _shown }, _time).All);

    [Fact]
    public void The_alarm_about_a_members_certificate_refers_to_the_runbook()
    {
        _shown = new(_time.GetUtcNow().AddDays(-9), _time.GetUtcNow().AddMinutes(-1));
        Assert.Contains("actorha alarm certificate", Watch().WhyNobodyAnswers, StringComparison.Ordinal);
    }
}

using System.Text.Json;
using ActorHa.Ports.Api;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace ActorHa.Site.Tests;

/// <summary>What <c>status</c>, <c>vm list</c>, <c>forecast</c> and <c>doctor</c> print on one member about the guest mail.</summary>
internal sealed record SiteViews(StatusDto Status, ListedGuestDto Guest, ForecastDto Forecast, FindingDto[] Findings)
{
    public static async Task<SiteViews> ReadAsync(MemberConsole console, string member)
    {
        return new(
            await JsonAsync<StatusDto>("status"),
            (await JsonAsync<GuestListDto>("vm list")).Guests.Single(guest => guest.Name == "mail"),
            await JsonAsync<ForecastDto>("forecast"),
            await JsonAsync<FindingDto[]>("doctor"));

        async Task<T> JsonAsync<T>(string command) => JsonSerializer.Deserialize<T>(
            await console.ShellAsync(member, $"actorha {command} --json 2>/dev/null || true"), ApiContract.Json)!;
    }

    /// <summary>All views give the guest this protection, each device one state, and this next step.</summary>
    public async Task AssertAgreementAsync(IPage dashboard, GuestProtection protection, string? nextStep)
    {
        var isProtected = protection == GuestProtection.Protected;
        Assert.Equal((protection, Status.Vms[0].StateName, Status.Vms[0].Host), (Guest.Protection, Guest.State, Guest.Host));
        Assert.Equal((isProtected, isProtected), (Forecast.Complete, Status.IsHealthy()));
        Assert.Equal(isProtected, !Findings.Any(finding => finding.IsSerious));
        Assert.Equal((nextStep, null), (Status.Situation?.Command, Status.RecoveryAdvice));
        if (nextStep is not null) Assert.Contains(Findings, finding => $"{finding.Problem} {finding.Fix}".Contains(nextStep));
        Assert.DoesNotContain(Findings, finding => finding.Fix.Contains("member add"));

        await Expect(dashboard.Locator("[data-vm=mail] .state")).ToHaveTextAsync([Guest.State!, Guest.ProtectionName]);
        await Expect(dashboard.Locator(".next code")).ToHaveTextAsync(nextStep is null ? [] : new[] { nextStep });
        foreach (var host in Status.Members.Where(member => member is { Role: "host", Off: false }))
        {
            var isReady = host.Protection!.Ready;
            Assert.Equal(isReady, !Findings.Any(finding => finding.Check == "fencing" && finding.Subject == host.Name));
            await Expect(dashboard.Locator($"#host-{host.Name} .state")).ToContainTextAsync(isReady ? ": ready" : ": not ready");
        }
    }
}

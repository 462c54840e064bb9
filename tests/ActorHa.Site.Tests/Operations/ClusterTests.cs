using System.Diagnostics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorHa.Lab;
using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>
/// Faults of the members' own cluster: it forms again by itself within 15 s of the fault's end, and nothing follows from any of it for the
/// VMs or for anybody's power.
/// </summary>
[Trait("Length", "Long")]
public sealed class ClusterTests(ShippedSite site, ITestOutputHelper output) : SiteTests<ShippedSite>(site, output)
{
    private static readonly string[] Hosts = ["applejack", "rainbowdash"];
    private static readonly string[] All = [.. Hosts, "witness"];
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(60);

    [SiteTheory]
    [InlineData("applejack")]
    [InlineData("rainbowdash")]
    [InlineData("witness")]
    public async Task An_agent_is_killed(string member)
    {
        var before = await VmProcessesAsync("applejack");
        Say((await Lab.KillAsync(member, "agent")).Text);
        await RunAsync(member);
        await TogetherAsync(Soon, All);
        await HarmlessAsync(before);
    }

    [SiteFact]
    public async Task An_agent_hangs_for_half_a_minute()
    {
        var before = await VmProcessesAsync("applejack");
        Say((await Lab.PauseAsync("applejack", "agent")).Text);
        await ApartAsync("witness", "applejack");
        await Task.Delay(TimeSpan.FromSeconds(30));
        Say((await Lab.ResumeAsync("applejack", "agent")).Text);
        await TogetherAsync(Soon, All);
        await HarmlessAsync(before);
    }

    [SiteFact]
    public async Task The_witness_is_frozen_for_half_a_minute()
    {
        var before = await VmProcessesAsync("applejack");
        Say((await Lab.FreezeAsync("witness")).Text);
        await ApartAsync("rainbowdash", "witness");
        await Task.Delay(TimeSpan.FromSeconds(30));
        Say((await Lab.ThawAsync("witness")).Text);
        await TogetherAsync(Soon, All);
        await HarmlessAsync(before);
    }

    /// <summary>The second time for so long that the others give it up.</summary>
    [SiteTheory]
    [InlineData(10)]
    [InlineData(75)]
    public async Task The_witness_is_cut_off_and_comes_back(int seconds)
    {
        var before = await VmProcessesAsync("applejack");
        Say((await Lab.IsolateAsync("witness")).Text);
        await ApartAsync("rainbowdash", "witness");
        await Task.Delay(TimeSpan.FromSeconds(seconds));
        Say((await Lab.HealAsync()).Text);
        await TogetherAsync(Soon, All);
        await HarmlessAsync(before);
    }

    [SiteFact]
    public async Task All_agents_are_started_in_every_order()
    {
        var before = await VmProcessesAsync("applejack");
        foreach (var first in All)
            foreach (var second in All.Except([first]))
            {
                await StopAsync(All);
                string[] order = [first, second, .. All.Except([first, second])];
                Say($"{string.Join(", ", order)}:");
                foreach (var member in order)
                {
                    await Lab.StartAsync(member, "agent");
                    await Task.Delay(TimeSpan.FromSeconds(1));
                }
                await RunAsync(All);
                await TogetherAsync(Soon, All);
            }
        await HarmlessAsync(before);
    }

    [SiteFact]
    public async Task The_first_member_is_gone_for_good()
    {
        var before = await VmProcessesAsync("applejack");
        await StopAsync(All);
        await Lab.StartAsync("witness", "agent");
        await RunAsync("witness");
        await TogetherAsync(Soon, "witness");
        foreach (var host in Hosts) await Lab.StartAsync(host, "agent");
        await RunAsync(Hosts);
        await TogetherAsync(Soon, All);

        Say((await Lab.PowerOffAsync("witness")).Text);
        await TogetherAsync(Soon, Hosts);
        foreach (var host in Hosts) await Lab.KillAsync(host, "agent");
        Say("both agents killed");
        await RunAsync(Hosts);
        await TogetherAsync(Soon + Silence, Hosts);
        await HarmlessAsync(before, "rainbowdash");
    }

    [SiteFact]
    public async Task A_certificate_expires_and_is_renewed()
    {
        var before = await VmProcessesAsync("applejack");
        var file = Path.Combine(Site.Paths.Dir, "pki", "rainbowdash.crt");
        var good = await File.ReadAllTextAsync(file);
        try
        {
            await StopAsync("rainbowdash");
            var end = DateTimeOffset.UtcNow.AddSeconds(40);
            Replace(file, EndingAt(end, good));
            await Lab.StartAsync("rainbowdash", "agent");
            await RunAsync("rainbowdash");
            await TogetherAsync(Soon, All);
            const string Ended = "rainbowdash.crt is a certificate that expired";
            await UntilAsync("the certificate to end", async () => (await WhyOutAsync()).Contains(Ended, StringComparison.Ordinal));
            Say(await WhyOutAsync());
            await TogetherAsync(Soon, "applejack", "witness");
            await HoldsForAsync(TimeSpan.FromSeconds(10), "it stays out", async () => (await WhyOutAsync()).Length > 0);
        }
        finally
        {
            Replace(file, good);
        }
        Say("renewed");
        await TogetherAsync(Soon, All);
        // Connections that stand have outlived the old one: only new ones show which it has.
        foreach (var member in All)
        {
            Say((await Lab.KillAsync(member, "etcd")).Text);
            await Task.Delay(TimeSpan.FromSeconds(8));
            await RunAsync(All);
        }
        await HarmlessAsync(before);
    }

    [SiteFact]
    public async Task Another_program_has_the_management_clusters_port()
    {
        var before = await VmProcessesAsync("applejack");
        await StopAsync("rainbowdash");
        var network = $"--net=/run/netns/{Site.Paths.DerivedName()}-rainbowdash";
        string[] program = ["openssl", "s_server", "-accept", $"{SiteFiles.HeartbeatPort}", "-nocert", "-quiet"];
        using (var other = Process.Start(new ProcessStartInfo("nsenter", [network, .. program]) { RedirectStandardInput = true })!)
        {
            try
            {
                await Lab.StartAsync("rainbowdash", "agent");
                await UntilAsync("it to say so", async () => (await WhyOutAsync()).Length > 0);
                await HoldsForAsync(TimeSpan.FromSeconds(10), "it stays out", async () => (await WhyOutAsync()).Length > 0);
                Say(await WhyOutAsync());
                Say((await Running.SiteAsync("witness"))!.Members.Single(m => m.Name == "rainbowdash").WhyNot);
            }
            finally
            {
                other.Kill();
            }
        }
        Say("it has ended");
        await TogetherAsync(Soon, All);
        await HarmlessAsync(before);
    }

    /// <summary>Its own agent cannot prove it off; the other host's can, and does.</summary>
    [SiteFact]
    public async Task A_host_is_switched_off_by_an_order_that_is_given_there()
    {
        await TogetherAsync(Soon, All);
        try
        {
            var off = new PowerCommand("rainbowdash", PowerAction.Off, "ann", Force: true);
            var result = await Running.PostAsync("rainbowdash", ApiContract.Power, off);
            Assert.Equal((true, "applejack"), (result.Accepted, result.DecidedBy));
        }
        catch (HttpRequestException e)
        {
            Say($"it was gone before it could answer: {e.Message}");
        }
        await UntilAsync("the power to be cut", () => IsOffAsync("rainbowdash"));
        await UntilAsync("the proof", async () => (await EventsAsync("witness")).Any(e => e.Name == "HostFenced"));
        var ordered = (await EventsAsync("witness")).Single(e => e.Name == "FenceRequested").Json;
        Assert.Equal(("applejack", "ann"), (ordered.GetProperty("asker").GetString(), ordered.GetProperty("operator").GetString()));
        await EndAsync();
    }

    /// <summary>Why rainbowdash is in no cluster; empty where it is, or says nothing.</summary>
    private async Task<string> WhyOutAsync() => (await Running.SiteAsync("rainbowdash"))?.Because ?? "";

    /// <summary>These agents run and have read the journal: how slowly programs start is not the cluster's affair.</summary>
    private async Task RunAsync(params string[] members)
    {
        foreach (var member in members)
            await UntilAsync($"the agent of {member} to run", async () => (await Running.StatusAsync(member))?.Quorate == true);
    }

    /// <summary>Each of them has the word of each other; how long it took is told.</summary>
    private async Task TogetherAsync(TimeSpan within, params string[] members)
    {
        var began = Stopwatch.GetTimestamp();
        await Running.AwaitAsync($"{string.Join(", ", members)} to be together", async () =>
        {
            foreach (var member in members)
            {
                if (await Running.SiteAsync(member) is not { Connected: true } now) return false;
                if (now.Members.Any(m => members.Contains(m.Name) && m.Word is null)) return false;
            }
            return true;
        }, within);
        Say($"{string.Join(", ", members)}: together after {Stopwatch.GetElapsedTime(began).TotalSeconds:0.0} s");
    }

    private async Task ApartAsync(string member, string other)
    {
        string? why = null;
        await UntilAsync($"{member} to miss {other}", async () =>
            (why = (await Running.SiteAsync(member))?.Members.Single(m => m.Name == other).WhyNot) is { Length: > 0 });
        Say($"{member} says of {other}: {why}");
    }

    private async Task StopAsync(params string[] members)
    {
        await Task.WhenAll(members.Select(m => Lab.StopAsync(m, "agent")));
        await UntilAsync("the agents to end", async () =>
        {
            var lab = await Lab.StatusAsync();
            return members.All(m => lab[m].Process("agent") is null);
        });
    }

    /// <summary>The same processes run, and nobody thought of starting, stopping or fencing anything.</summary>
    private async Task HarmlessAsync(IReadOnlyDictionary<string, int> before, string member = "witness")
    {
        Assert.Equal(before, await VmProcessesAsync("applejack"));
        Assert.Empty(await VmProcessesAsync("rainbowdash"));
        var happened = (await EventsAsync(member)).Select(e => e.Name).Distinct().ToList();
        Say($"in the journal: {string.Join(", ", happened)}");
        // That one has run for long is said some time after the test before.
        Assert.DoesNotContain(happened, e => e.StartsWith("Vm", StringComparison.Ordinal) && e != "VmSteady");
        Assert.DoesNotContain(happened, e => e.StartsWith("Fence", StringComparison.Ordinal) || e == "HostFenced");
        await EndAsync();
    }

    /// <summary>The same certificate, of the same authority and for the same key, with another end.</summary>
    private string EndingAt(DateTimeOffset end, string certificate)
    {
        var pki = Path.Combine(Site.Paths.Dir, "pki");
        using var old = X509Certificate2.CreateFromPem(certificate);
        using var authority = X509Certificate2.CreateFromPemFile(Path.Combine(pki, "ca.crt"), Path.Combine(pki, "ca.key"));
        var request = new CertificateRequest(old.SubjectName, old.PublicKey, HashAlgorithmName.SHA256);
        foreach (var extension in old.Extensions) request.CertificateExtensions.Add(extension);
        using var made = request.Create(authority, old.NotBefore, end, RandomNumberGenerator.GetBytes(8));
        return made.ExportCertificatePem();
    }

    private static void Replace(string file, string text)
    {
        File.WriteAllText(file + ".new", text);
        File.Move(file + ".new", file, overwrite: true);
    }
}

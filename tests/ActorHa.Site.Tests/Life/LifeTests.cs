using System.Text.RegularExpressions;
using ActorHa.Lab;
using ActorHa.Lab.Guests;
using ActorHa.Ports.Api;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>
/// Builds a reference site by its page, and then lets <see cref="LifeEvents"/> happen, with nobody acting.
/// <c>ACTORHA_LIFE_FROM</c> names the first event. With <c>ACTORHA_KEEP_SITE=1</c>, a later run goes on with the same site.
/// </summary>
public abstract class LifeTests(ITestOutputHelper output, string pageName) : ReferenceSiteTests(output, pageName)
{
    private bool _isBuilt;

    /// <summary>An older package prints other sentences.</summary>
    protected override bool ComparesOutput => Path.GetFileName(PackageTests.Package!).Contains($"{Core.Readers.Today}");

    private string BuiltFile => $"{Shared}/built-{GetType().Name}";

    public override async Task InitializeAsync()
    {
        _isBuilt = KeepsSite && File.Exists(BuiltFile) && File.Exists(Paths.PidFile);
        if (!_isBuilt) await base.InitializeAsync();
    }

    protected async Task LiveAsync()
    {
        var all = new LifeEvents(Reference, Machines, Description, SettleAsync, Report).All;
        var first = Environment.GetEnvironmentVariable("ACTORHA_LIFE_FROM") is { Length: > 0 } name ? name : all[0].Name;
        Assert.Contains(first, all.Select(each => each.Name));
        if (!_isBuilt) await BuildWithGuestsAsync();
        await SettleAsync();

        Report($"{Reference.GetType().Name,-16}{"down, s",9}{"others, s",11}{"restarts",10}{"lost writes",13}{"messages",10}");
        foreach (var (each, play) in all.SkipWhile(each => each.Name != first))
        {
            // The events fence a host more often than max-fences allows in an hour. This stands for a quiet hour.
            foreach (var host in Hosts) await Console.RunAsync("pve1", $"host release {host}");
            await PlayAsync(each, play);
        }
    }

    private async Task BuildWithGuestsAsync()
    {
        await BuildAsync();
        await Reference.AddCountingGuestsAsync();
        await Reference.CreateGuestAsync("pve1", LifeEvents.Bound, isLocal: true);
        await Reference.CreateGuestAsync("pve2", LifeEvents.Unmanaged, isLocal: true);
        // Version 0.6.0 does not wait for a new guest.
        foreach (var guest in (string[])[LifeEvents.Bound, LifeEvents.Unmanaged])
            await Site.AwaitAsync($"{guest} to be listed", () => IsListedAsync(guest), Generous);
        await Console.RunAsync("pve1", $"vm add {LifeEvents.Bound} --yes");
        await Console.RunAsync("pve1", $"vm set {LifeEvents.Bound} failover=no hosts=pve1");
        await Console.RunAsync("pve2", $"vm ignore {LifeEvents.Unmanaged}");
        await File.WriteAllTextAsync(BuiltFile, "");
    }

    private async Task<bool> IsListedAsync(string name) =>
        (await Site.GetAsync<GuestListDto>("pve1", ApiContract.Guests))?.Guests.Any(guest => guest.Name == name) == true;

    private async Task PlayAsync(string name, Func<Task<EventPrice>> play)
    {
        Say($"The event {name} begins.");
        var (began, messagesBefore) = (LabClock.Now, await MessagesAsync());
        var writesBefore = ContainerWrites().Length;
        var price = await play();
        await SettleAsync();

        var guests = SiteFiles.Vms.ToDictionary(guest => guest, guest => GuestHistory.Of(GuestMarks.Read(Paths.Dir, guest), began));
        if (writesBefore > 0) guests[ZfsContainer.Name] = GuestHistory.OfContainer(ContainerWrites(), from: writesBefore);
        var down = guests.ToLookup(guest => guest.Key is not (LifeEvents.Bound or LifeEvents.Unmanaged), guest => guest.Value.Down);
        var (restarts, lost) = (guests.Values.Sum(guest => guest.Restarts), guests.Values.Sum(guest => guest.LostWrites));
        var messages = await MessagesAsync() - messagesBefore;
        Report($"{name,-16}{down[true].Max().TotalSeconds,9:0}{down[false].Max().TotalSeconds,11:0}{restarts,10}{lost,13}{messages,10}");

        var verdict = await Lab.RefereeAsync();
        Assert.True(verdict.Clean, verdict.ToText());
        foreach (var (guest, history) in guests)
        {
            var allowedRestarts = price.RestartsOf(guest);
            var allowedLoss = price.IsSudden && allowedRestarts > 0 ? Reference.MaxDataLoss : TimeSpan.Zero;
            Assert.True(history.Restarts <= allowedRestarts, $"{name}: {guest} may restart {allowedRestarts} times: {history}");
            Assert.True(history.LostTime <= allowedLoss, $"{name}: {guest} may lose {allowedLoss}: {history}");
        }
    }

    /// <summary>The second look is for what ActorHa had not noticed yet at the first.</summary>
    private async Task SettleAsync()
    {
        await AwaitAllWellAsync();
        foreach (var guest in SiteFiles.Vms) await GuestMarks.AwaitNextAsync(Paths.Dir, guest);
        var writes = ContainerWrites().Length;
        if (Reference.ContainerWrites is not null)
            await Site.AwaitAsync("the container to write", () => Task.FromResult(ContainerWrites().Length > writes), Generous);
        await AwaitAllWellAsync();
    }

    private string[] ContainerWrites() => Reference.ContainerWrites is { } file ? File.ReadAllLines(file) : [];

    private async Task<int> MessagesAsync() => Regex.Count(await Machines.MailAsync(), @"^Subject: \[", RegexOptions.Multiline);

    private void Report(string row)
    {
        Say(row);
        Figures.Report(row);
    }
}

[Trait("Length", "Long")]
[Trait("Part", "life-servers")]
public sealed class ServersLifeTests(ITestOutputHelper output) : LifeTests(output, LibvirtServers.Page)
{
    private protected override ReferenceSite Reference => new LibvirtServers(Machines);

    [PackageFact]
    public Task The_site_needs_nobody_for_a_year() => LiveAsync();
}

[Trait("Length", "Long")]
[Trait("Part", "life-small-pcs")]
public sealed class SmallPcsLifeTests(ITestOutputHelper output) : LifeTests(output, SmallPcs.Page)
{
    private protected override ReferenceSite Reference => new SmallPcs(Machines);

    [PackageFact(NeedsZfs = true)]
    public Task The_site_needs_nobody_for_a_year() => LiveAsync();
}

[Trait("Length", "Long")]
[Trait("Part", "life-chassis")]
public sealed class ChassisLifeTests(ITestOutputHelper output) : LifeTests(output, ImportedChassis.Page)
{
    private protected override ReferenceSite Reference => new ImportedChassis(Machines);

    [PackageFact]
    public Task The_site_needs_nobody_for_a_year() => LiveAsync();
}

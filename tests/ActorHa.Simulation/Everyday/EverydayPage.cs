namespace ActorHa.Simulation.Everyday;

/// <summary>The tables of the manual's page, and of that of the other sites. They are made from the results of all cases.</summary>
internal static class EverydayPage
{
    private const string Marker = "The rest of this page is written by `ops/simulate --everyday --rewrite`.";

    /// <summary>Whether the pages show these results, and each price still occurs. With <c>--rewrite</c> they are written first.</summary>
    public static bool Check(List<Comparison> results, Options options)
    {
        var sites = EverydaySite.All.ToLookup(site => site.IsReference);
        var faults = Price.All.Except(PricesOf(results)).Select(price => $"no case has the price \"{price.Name}\" any more").ToList();
        CheckPage("docs/everyday.md", [.. Events(results, [.. sites[true]]), .. DamagesAndPrices(results, [.. sites[true]])]);
        CheckPage("tests/OTHER-SITES.md", Events(results, [.. sites[false]]));
        faults.ForEach(Console.Error.WriteLine);
        return faults.Count == 0;

        void CheckPage(string name, IEnumerable<string> lines)
        {
            var file = Path.Combine(options.Repository, name);
            var page = File.ReadAllText(file).ReplaceLineEndings("\n");
            var current = $"{page.Split(Marker)[0]}{Marker}\n{string.Join('\n', lines)}\n";
            if (options.Has("rewrite")) File.WriteAllText(file, current);
            else if (page != current) faults.Add($"{name} is out of date: run ops/simulate --everyday --rewrite");
        }
    }

    private static IEnumerable<Price> PricesOf(IEnumerable<Comparison> results) =>
        Price.All.Intersect(results.SelectMany(result => result.Worse).Select(worse => worse.Price).OfType<Price>());

    private static IEnumerable<string> Events(List<Comparison> results, List<EverydaySite> sites)
    {
        var events =
            from result in results
            where result.Event.Damage is null && sites.Contains(result.Site)
            group result by result.Event.Group into cases
            select sites.Select(site => Cell([.. cases.Where(result => result.Site == site)])).Prepend(cases.Key);
        return
        [
            .. Table("The sites", ["site", "what it has"], sites.Select(site => new[] { site.Name, site.Description })),
            .. Table("What happens", ["event", .. sites.Select(site => site.Name)], events),
        ];
    }

    private static IEnumerable<string> DamagesAndPrices(List<Comparison> results, List<EverydaySite> sites)
    {
        var damages = Damage.All.Select(damage => sites
            .Select(site => DamageCell(results.FindAll(result => result.Site == site && result.Event.Damage == damage)))
            .Prepend(damage.Name));
        return
        [
            .. Table("After a fault that nobody has repaired", ["what is lost", .. sites.Select(site => site.Name)], damages),
            .. Table("The prices", ["name", "what is worse, and why"], Price.All.Select(price => new[] { price.Name, price.Reason })),
        ];
    }

    private static IEnumerable<string> Table(string heading, string[] columns, IEnumerable<IEnumerable<string>> rows)
    {
        IEnumerable<string>[] lines = [columns, columns.Select(_ => "---"), .. rows];
        return ["", $"## {heading}", "", .. lines.Select(cells => $"| {string.Join(" | ", cells)} |")];
    }

    private static string Cell(List<Comparison> cases)
    {
        if (cases.Count == 0) return "–";
        List<string> words = [.. Gain(cases), .. PricesOf(cases).Select(price => $"*{price.Name}*")];
        var messages = cases.Max(result => result.Protected.Messages);
        return (words.Count == 0 ? "same" : string.Join(", ", words)) + (messages == 0 ? "" : $" ({messages})");
    }

    private static string DamageCell(List<Comparison> cases)
    {
        if (cases.Count == 0) return "–";
        var prices = string.Join(", ", PricesOf(cases).Select(price => $"*{price.Name}*"));
        return $"hang: {GainIn(EverydayEvent.Hang)}; cord: {GainIn(EverydayEvent.PulledCord)}; {prices}";

        string GainIn(string group) => Gain(cases.FindAll(result => result.Event.Group == group)).Single();
    }

    private static IEnumerable<string> Gain(List<Comparison> cases)
    {
        if (cases[0].Event.FailedHost is null) return cases.Exists(result => result.IsBetter) ? ["better"] : [];
        List<GuestOutcome> guests =
        [
            .. from result in cases
               from guest in EverydaySite.Guests.Zip(result.Protected.Guests)
               where guest.First.FailsOver && guest.First.Home == result.Event.FailedHost
               select guest.Second,
        ];
        var needsPerson = guests.Exists(guest => guest.NeedsPerson || guest.CalledAfter < AdviceCheck.LongWait);
        return [needsPerson ? "calls you" : $"back in {guests.Max(guest => guest.Down):0} s"];
    }
}

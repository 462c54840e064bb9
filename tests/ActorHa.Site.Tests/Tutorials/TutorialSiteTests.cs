using System.Diagnostics;
using System.Text.RegularExpressions;
using ActorHa.Dashboard.Tests;
using ActorHa.Lab;
using ActorHa.Lab.Demo;
using ActorHa.Lab.Devices;
using Microsoft.Playwright;
using Xunit.Abstractions;

namespace ActorHa.Site.Tests;

/// <summary>
/// The base of tests that type a tutorial's commands on three clean Debian systems, with the real package.
/// With <c>ACTORHA_REWRITE=1</c>, an output that differs is written to the page instead of failing the test.
/// With <c>ACTORHA_KEEP_SITE=1</c>, the site stays up after the test.
/// </summary>
public abstract partial class TutorialSiteTests(ITestOutputHelper output, string pageName) : IAsyncLifetime
{
    protected static readonly TimeSpan Generous = TimeSpan.FromMinutes(6);
    protected static readonly IReadOnlyList<string> Hosts = ["pve1", "pve2"], Members = [.. Hosts, "witness"];

    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly TutorialPage _page = new(File.ReadAllText(PathOf(pageName)));
    private readonly Dictionary<TutorialStep, string> _newOutputs = [];

    /// <summary>The tokens that were printed last. A page calls them TOKEN1 and TOKEN2.</summary>
    private string[] _tokens = [];

    private int _answers;

    protected LabPaths Paths { get; } = new ShippedSite().Paths;

    protected LabClient Lab => new(Paths.Dir);

    protected RunningSite Site => new(Lab, Paths);

    private protected MemberConsole Console => new(Lab, Say, "actorha");

    protected virtual SiteDescription Description => new()
    {
        Name = Paths.DerivedName(),
        Systemd = true,
        Unconfigured = true,
        Root = PackageTests.Root,
        Device = "ipmi",
        Chassis = new() { Address = "192.0.2.2" },
        Members =
        [
            new("pve1", "192.0.2.11", Slot: 1) { BmcAddress = "192.0.2.21" },
            new("pve2", "192.0.2.12", Slot: 2) { BmcAddress = "192.0.2.22" },
            new("witness", "192.0.2.13", Slot: null),
        ],
    };

    /// <summary>A folder that all members see, and that is empty when a test begins.</summary>
    protected string Shared => Path.Combine(Paths.Dir, "tutorial");

    /// <summary>Whether each command must print what the page shows.</summary>
    protected virtual bool ComparesOutput => true;

    /// <summary>The page's size, with the answers that were given so far.</summary>
    protected string PageSize =>
        $"{pageName}: {_page.Steps.Count} commands, of which {_page.Steps.Count(step => step.IsOfActorHa)} are of actorha; "
        + $"{_answers} answers; {_page.Words} words";

    protected static bool KeepsSite => Environment.GetEnvironmentVariable("ACTORHA_KEEP_SITE") == "1";

    /// <summary>The password that <c>actorha init</c> has printed.</summary>
    protected string DashboardPassword { get; private set; } = "";

    private static bool Rewrites => Environment.GetEnvironmentVariable("ACTORHA_REWRITE") == "1";

    public virtual async Task InitializeAsync()
    {
        await LabBuilder.DownAsync(Description.Name, _ => { });
        File.Delete($"{Paths.Dir}.console");
        if (Directory.Exists(Shared)) Directory.Delete(Shared, recursive: true);
        Directory.CreateDirectory($"{Shared}/storage");
        File.Copy(PackageTests.Package!, $"{Shared}/actorha_{Core.Readers.Today}_amd64.deb");
        await LabBuilder.UpAsync(Description, Paths, fresh: true, Say);
        await PrepareMachinesAsync();
    }

    public async Task DisposeAsync()
    {
        if (_newOutputs.Count > 0) await File.WriteAllTextAsync(PathOf(pageName), _page.With(_newOutputs));
        if (!KeepsSite) await LabBuilder.DownAsync(Description.Name, Say);
    }

    protected static string PathOf(string page) => Path.Combine(ReleasedVersion.Repository!, "docs", page);

    /// <summary>Provides what a page asks for at its beginning.</summary>
    protected virtual async Task PrepareMachinesAsync()
    {
        foreach (var member in Members)
        {
            await Console.BootedAsync(member);
            await Console.ShellAsync(member, $"cp {Shared}/*.deb /root");
        }
    }

    /// <summary>Does what a section leaves to the reader before its commands.</summary>
    protected virtual Task BeforeSectionAsync(string section) => Task.CompletedTask;

    /// <summary>An answer that differs from the page's; null = none.</summary>
    protected virtual string? OtherAnswerTo(string question) => null;

    /// <summary>Types the commands of these sections, or of the whole page.</summary>
    protected async Task FollowAsync(params string[] sections)
    {
        Assert.NotEmpty(_page.Steps);
        Assert.Empty(sections.Except(_page.Steps.Select(step => step.Section)));
        var steps = _page.Steps.Where(step => sections.Length == 0 || sections.Contains(step.Section));
        foreach (var section in steps.GroupBy(step => step.Section))
        {
            await BeforeSectionAsync(section.Key);
            foreach (var step in section) await FollowAsync(step);
        }
    }

    /// <summary>Types a command that must succeed. Passwords and confirmations are answered here.</summary>
    protected async Task<string> TypeAsync(string member, string command, Func<string, string?> answer)
    {
        var typed = _tokens.Index().Aggregate(command, (text, token) => text.Replace($"TOKEN{token.Index + 1}", token.Item));
        // APT asks nothing, but prints some lines in parts that look like questions.
        var mayAsk = !command.StartsWith("apt-get", StringComparison.Ordinal);
        var (code, screen) = await new RootTerminal(Lab, Say).TypeAsync(member, typed, mayAsk ? Answer : null);
        var hasFindings = code == 4 && ReadingCommand().IsMatch(command);
        Assert.True(code == 0 || hasFindings, $"{command} on {member} exited with {code}:\n{screen}");

        if (PrintedPassword().Match(screen) is { Success: true } password) DashboardPassword = password.Value;
        if (MemberConsole.Tokens(screen) is [_, ..] tokens) _tokens = tokens;
        screen = _tokens.Index().Aggregate(screen, (text, token) => text.Replace(token.Item, $"TOKEN{token.Index + 1}"));
        // The terminal itself echoes an answer that arrives before the program has begun to read.
        screen = screen.Replace($" {Description.Chassis.Password}", "").Replace("y\ny\n", "y\n");
        return PrintedPassword().Replace(Fingerprint().Replace(screen, "FINGERPRINT"), "PASSWORD");

        string Answer(string question)
        {
            _answers++;
            if (PasswordQuestion().IsMatch(question)) return Description.Chassis.Password;
            if (question.StartsWith("Are you sure you want to continue connecting", StringComparison.Ordinal)) return "yes";
            if (question.Contains("[y/n", StringComparison.OrdinalIgnoreCase)) return "y";
            var text = OtherAnswerTo(question) ?? answer(question);
            if (text is null) throw new InvalidOperationException($"the manual has no answer to: {question}");
            return text.Contains("FINGERPRINT") ? text.Replace("FINGERPRINT", new LabDevices(Description, Paths).Fingerprint) : text;
        }
    }

    /// <summary>Signs in to a member's dashboard in a browser.</summary>
    private protected async Task WithDashboardAsync(string member, Func<Browser, IPage, Task> look)
    {
        var dashboards = LabDashboards.For(Description, isSecure: true);
        using var forwarder = new DashboardForwarder(Description with { Dashboards = dashboards });
        await using var browser = await Browser.StartAsync();
        var page = await browser.OpenAsync(dashboards.UrlOf(member));
        await page.GetByLabel("Password").FillAsync(DashboardPassword);
        await page.Keyboard.PressAsync("Enter");
        await page.WaitForSelectorAsync("#guests");
        await look(browser, page);
    }

    private async Task FollowAsync(TutorialStep step)
    {
        var screen = await TypeAsync(step.Member, step.Command, step.AnswerTo);
        Assert.False(FurtherSteps().IsMatch(screen), $"{step.Command} asks for a step that {pageName} lacks:\n{screen}");
        if (!ComparesOutput) return;

        // A person types more slowly than this test, so a command that only reads is repeated until the cluster has caught up.
        var until = _clock.Elapsed + (Rewrites ? TimeSpan.FromSeconds(15) : Generous);
        bool MayRepeat() => ReadingCommand().IsMatch(step.Command) && _clock.Elapsed < until;
        while (step.MissingIn(screen).Length > 0 && MayRepeat())
        {
            await Task.Delay(TimeSpan.FromSeconds(5));
            screen = await TypeAsync(step.Member, step.Command, step.AnswerTo);
        }

        var missing = step.MissingIn(screen);
        if (missing.Length == 0) return;
        Assert.True(Rewrites, $"{pageName} shows lines that {step.Command} has not printed:\n{string.Join('\n', missing)}");
        _newOutputs[step] = screen;
    }

    protected void Say(string text)
    {
        var line = $"{_clock.Elapsed.TotalSeconds,7:0.0} s  {text}";
        output.WriteLine(line);
        File.AppendAllText($"{Paths.Dir}.console", line + "\n");
    }

    [GeneratedRegex("^Password|'s password:$")]
    private static partial Regex PasswordQuestion();

    [GeneratedRegex("(?<=,)[0-9A-F]{64}")]
    private static partial Regex Fingerprint();

    [GeneratedRegex("^(Problems on this machine|Left to do on)", RegexOptions.Multiline)]
    private static partial Regex FurtherSteps();

    [GeneratedRegex("^actorha (status|doctor|vm list|history|forecast)")]
    private static partial Regex ReadingCommand();

    [GeneratedRegex(@"(?<=The dashboard's password is )\S+(?=\.)")]
    private static partial Regex PrintedPassword();
}

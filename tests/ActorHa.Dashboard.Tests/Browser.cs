using System.Collections.Concurrent;
using Deque.AxeCore.Playwright;
using Microsoft.Playwright;

namespace ActorHa.Dashboard.Tests;

/// <summary>The system's Chromium, driven by Playwright. Also linked into the site tests.</summary>
internal sealed class Browser(IPlaywright playwright, IBrowser chromium, string? password) : IAsyncDisposable
{
    public const int Desktop = 1200, Phone = 375;

    /// <summary>Errors of scripts, violations of the content security policy, and requests to other machines.</summary>
    public ConcurrentQueue<string> Faults { get; } = [];

    /// <param name="password">The shared password with which each new page signs in; null = pages do not.</param>
    public static async Task<Browser> StartAsync(string? password = null)
    {
        var folders = Environment.GetEnvironmentVariable("PATH")!.Split(Path.PathSeparator);
        var program = folders.Select(folder => Path.Combine(folder, "chromium")).First(File.Exists);
        Assertions.SetDefaultExpectTimeout(180_000);
        var playwright = await Playwright.CreateAsync();
        var chromium = await playwright.Chromium.LaunchAsync(new() { ExecutablePath = program, Args = ["--disable-quic"] });
        return new(playwright, chromium, password);
    }

    public async Task<IPage> OpenAsync(Uri url, int width = Desktop, ColorScheme scheme = ColorScheme.Light, string? timeZone = null)
    {
        var page = await chromium.NewPageAsync(new()
        {
            ViewportSize = new() { Width = width, Height = 800 },
            ColorScheme = scheme,
            TimezoneId = timeZone,
            IgnoreHTTPSErrors = true,
        });
        page.SetDefaultTimeout(60_000);
        page.PageError += (_, error) => Faults.Enqueue(error);
        page.Console += (_, message) => Note(message.Text.Contains("Content Security Policy", StringComparison.Ordinal), message.Text);
        page.Request += (_, request) => Note(new Uri(request.Url).Host != url.Host, request.Url);
        if (password is not null)
        {
            var form = page.APIRequest.CreateFormData().Set("password", password);
            await page.APIRequest.PostAsync($"{new Uri(url, "/login")}", new() { Form = form, MaxRedirects = 0 });
        }

        await page.GotoAsync(url.ToString());
        return page;

        void Note(bool isFault, string text)
        {
            if (isFault) Faults.Enqueue(text);
        }
    }

    /// <summary>A phone on which a named user has signed in.</summary>
    public async Task<IPage> SignInAsync(Uri url, string user, string password)
    {
        var page = await OpenAsync(url, Phone);
        await page.FillAsync("[name=user]", user);
        await page.FillAsync("[name=password]", password);
        await page.Keyboard.PressAsync("Enter");
        await page.WaitForSelectorAsync("#hosts");
        return page;
    }

    /// <summary>
    /// The page fits its width, and axe finds nothing serious. If <c>ACTORHA_SCREENSHOTS</c> names a folder, a picture is saved there.
    /// </summary>
    public async Task CheckAsync(IPage page, string name)
    {
        if (Environment.GetEnvironmentVariable("ACTORHA_SCREENSHOTS") is { Length: > 0 } folder)
            await page.ScreenshotAsync(new() { Path = Path.Combine(folder, $"{name}-{page.ViewportSize!.Width}.png"), FullPage = true });
        Assert.InRange(await page.EvaluateAsync<int>("document.documentElement.scrollWidth"), 1, page.ViewportSize!.Width);
        var serious = (await page.RunAxe()).Violations.Where(violation => violation.Impact is "serious" or "critical");
        Assert.Equal("", string.Join('\n', serious.Select(violation => $"{name}: {violation.Id}: {violation.Nodes[0].Html}")));
        Assert.Empty(Faults);
    }

    public async ValueTask DisposeAsync()
    {
        await chromium.DisposeAsync();
        playwright.Dispose();
    }
}

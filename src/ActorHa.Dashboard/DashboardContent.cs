using System.Security.Cryptography;
using ActorHa.Dashboard.Monitoring;
using ActorHa.Dashboard.Pages;
using ActorHa.Ports.Api;

namespace ActorHa.Dashboard;

/// <summary>The overview as it was last rendered.</summary>
/// <param name="Html">The page.</param>
/// <param name="Tag">Changes with the page.</param>
/// <param name="JournalIndex">The newest entry of the journal.</param>
internal sealed record RenderedOverview(byte[] Html, string Tag, long JournalIndex);

/// <summary>Makes everything that the dashboard sends, on one worker. What all clients see alike is made once for all of them.</summary>
internal sealed class DashboardContent : IDisposable
{
    private const int MaxWaiting = 64;
    private static readonly TimeSpan Keep = TimeSpan.FromMilliseconds(500);

    private readonly ThrottledWorker _worker = new("dashboard", MaxWaiting);
    private readonly PageRenderer _renderer = new();
    private readonly IDashboardSource _source;
    private readonly TimeProvider _time;
    private readonly ExpiringValue<DashboardSnapshot> _picture;
    private readonly ExpiringValue<RenderedOverview> _overview, _withButtons;
    private readonly ExpiringValue<byte[]> _metrics;

    public DashboardContent(IDashboardSource source, TimeProvider time)
    {
        (_source, _time) = (source, time);
        _picture = new(Keep, time, () => _worker.RunAsync(source.Picture));
        (_overview, _withButtons) = (Overview(mayAct: false), Overview(mayAct: true));
        _metrics = new(Keep, time, () => OfPictureAsync(ClusterMetrics.Export));
    }

    public Task<DashboardSnapshot> PictureAsync() => _picture.GetAsync();

    public Task<RenderedOverview> OverviewAsync(bool mayAct) => (mayAct ? _withButtons : _overview).GetAsync();

    public Task<byte[]> MetricsAsync() => _metrics.GetAsync();

    public async Task<byte[]> HistoryAsync(HistoryForm form)
    {
        var filter = form.Filter(_time.GetUtcNow());
        var history = await await _worker.RunAsync(() => _source.HistoryAsync(filter));
        return await OfPictureAsync(picture => _renderer.Render<HistoryPage>(new(Frame(picture))
        {
            [nameof(HistoryPage.Form)] = form,
            [nameof(HistoryPage.Filter)] = filter,
            [nameof(HistoryPage.History)] = history,
        }));
    }

    public async Task<byte[]> GuestAsync(HistoryForm form, bool mayAct)
    {
        var history = await await _worker.RunAsync(() => _source.HistoryAsync(form.Filter(_time.GetUtcNow())));
        return await OfPictureAsync(picture => _renderer.Render<GuestPage>(new(Frame(picture, mayAct))
        {
            [nameof(GuestPage.Form)] = form,
            [nameof(GuestPage.History)] = history,
        }));
    }

    public Task<byte[]> RunbookAsync(string path) => OfPictureAsync(picture =>
        _renderer.Render<RunbookPage>(new(Frame(picture)) { [nameof(RunbookPage.Path)] = path }));

    public Task<CommandResult> PreviewAsync(DashboardAction action, string user) => _worker.RunAsync(() => _source.Preview(action, user));

    public Task<CommandResult> ActAsync(DashboardAction action, string user) =>
        _worker.RunAsync(() => _source.ActAsync(action, user)).Unwrap();

    public Task<byte[]> ActionAsync(DashboardAction action, CommandResult result, string? token) =>
        OfPictureAsync(picture => _renderer.Render<ActionPage>(new(Frame(picture, mayAct: true))
        {
            [nameof(ActionPage.Action)] = action,
            [nameof(ActionPage.Result)] = result,
            [nameof(ActionPage.Token)] = token,
        }));

    public async Task<byte[]> ProgressAsync(DashboardAction action, long entry)
    {
        var entries = await _worker.RunAsync(() => _source.EntriesFrom(entry));
        return await OfPictureAsync(picture => _renderer.Render<ProgressPage>(new(Frame(picture, mayAct: true))
        {
            [nameof(ProgressPage.Action)] = action,
            [nameof(ProgressPage.Entry)] = entry,
            [nameof(ProgressPage.Entries)] = entries,
        }));
    }

    public Task<byte[]> SignInAsync(string? error, bool hasUsers) => _worker.RunAsync(() =>
        _renderer.Render<SignInPage>(new() { [nameof(SignInPage.Error)] = error, [nameof(SignInPage.HasUsers)] = hasUsers }));

    public void Dispose() => _worker.Dispose();

    private async Task<T> OfPictureAsync<T>(Func<DashboardSnapshot, T> make)
    {
        var picture = await _picture.GetAsync();
        return await _worker.RunAsync(() => make(picture));
    }

    private ExpiringValue<RenderedOverview> Overview(bool mayAct)
    {
        RenderedOverview? last = null;
        return new(Keep, _time, () => OfPictureAsync(picture =>
        {
            var html = _renderer.Render<OverviewPage>(Frame(picture, mayAct), last?.Html);
            var tag = html == last?.Html ? last.Tag : Convert.ToHexStringLower(SHA256.HashData(html), 0, 8);
            return last = new(html, tag, picture.Status.Index);
        }));
    }

    private Dictionary<string, object?> Frame(DashboardSnapshot picture, bool mayAct = false) => new()
    {
        [nameof(ClusterPage.Picture)] = picture,
        [nameof(ClusterPage.MayAct)] = mayAct,
    };
}

using System.Security.Cryptography;
using ActorHa.Dashboard.Monitoring;
using ActorHa.Dashboard.Pages;

namespace ActorHa.Dashboard;

/// <summary>The overview as it was last rendered.</summary>
/// <param name="Html">The page.</param>
/// <param name="Tag">Changes with the page.</param>
/// <param name="JournalIndex">The newest entry of the journal.</param>
internal sealed record RenderedOverview(byte[] Html, string Tag, long JournalIndex);

/// <summary>Makes everything that the dashboard sends, on one worker. What all clients see alike is made once for all of them.</summary>
internal sealed class DashboardContent : IDisposable
{
    private const int MostWaiting = 64;
    private static readonly TimeSpan Keep = TimeSpan.FromMilliseconds(500);

    private readonly Worker _worker = new("dashboard", MostWaiting);
    private readonly PageRenderer _renderer = new();
    private readonly IDashboardSource _source;
    private readonly TimeProvider _time;
    private readonly bool _hasPassword;
    private readonly Recent<ClusterPicture> _picture;
    private readonly Recent<RenderedOverview> _overview;
    private readonly Recent<byte[]> _metrics;
    private RenderedOverview? _last;

    public DashboardContent(IDashboardSource source, TimeProvider time, bool hasPassword)
    {
        (_source, _time, _hasPassword) = (source, time, hasPassword);
        _picture = new(Keep, time, () => _worker.RunAsync(source.Picture));
        _overview = new(Keep, time, () => OfPictureAsync(RenderOverview));
        _metrics = new(Keep, time, () => OfPictureAsync(ClusterMetrics.Export));
    }

    public Task<ClusterPicture> PictureAsync() => _picture.GetAsync();

    public Task<RenderedOverview> OverviewAsync() => _overview.GetAsync();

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

    public async Task<byte[]> GuestAsync(HistoryForm form)
    {
        var history = await await _worker.RunAsync(() => _source.HistoryAsync(form.Filter(_time.GetUtcNow())));
        return await OfPictureAsync(picture => _renderer.Render<GuestPage>(new(Frame(picture))
        {
            [nameof(GuestPage.Form)] = form,
            [nameof(GuestPage.History)] = history,
        }));
    }

    public Task<byte[]> RunbookAsync(string? name) => OfPictureAsync(picture =>
        _renderer.Render<RunbookPage>(new(Frame(picture)) { [nameof(RunbookPage.Name)] = name }));

    public Task<byte[]> SignInAsync(string? error) =>
        _worker.RunAsync(() => _renderer.Render<SignInPage>(new() { [nameof(SignInPage.Error)] = error }));

    public void Dispose() => _worker.Dispose();

    private async Task<T> OfPictureAsync<T>(Func<ClusterPicture, T> make)
    {
        var picture = await _picture.GetAsync();
        return await _worker.RunAsync(() => make(picture));
    }

    private RenderedOverview RenderOverview(ClusterPicture picture)
    {
        var html = _renderer.Render<OverviewPage>(Frame(picture), _last?.Html);
        var tag = html == _last?.Html ? _last.Tag : Convert.ToHexStringLower(SHA256.HashData(html), 0, 8);
        return _last = new(html, tag, picture.Status.Index);
    }

    private Dictionary<string, object?> Frame(ClusterPicture picture) =>
        new() { [nameof(ClusterPage.Picture)] = picture, [nameof(ClusterPage.HasPassword)] = _hasPassword };
}

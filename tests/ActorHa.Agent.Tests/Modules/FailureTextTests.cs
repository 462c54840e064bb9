using System.Net;
using System.Net.Sockets;
using ActorHa.Agent.Modules;
using ActorHa.TestKit;

namespace ActorHa.Agent.Tests.Modules;

/// <summary>What a person reads when a job of the agent fails.</summary>
public sealed class FailureTextTests
{
    [Fact]
    public async Task A_fault_in_the_code_is_only_in_the_log() =>
        Assert.Contains("an internal error occurred", await AlarmOfAsync(_ => Task.FromResult(Array.Empty<int>().First())));

    [Fact]
    public async Task A_timeout_is_said_in_plain_words() =>
        Assert.Contains("no answer in time", await AlarmOfAsync(stop => Task.Delay(Timeout.Infinite, stop).WaitAsync(TimeSpan.Zero, stop)));

    [Fact]
    public async Task Our_own_sentence_is_kept() =>
        Assert.Contains("the pool is gone", await AlarmOfAsync(_ => throw new InvalidOperationException("the pool is gone")));

    [Fact]
    public async Task A_refused_connection_has_the_words_of_the_operating_system()
    {
        using var closed = new Socket(SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var url = new Uri($"http://127.0.0.1:{((IPEndPoint)closed.LocalEndPoint!).Port}/");
        Assert.Contains("refused", await AlarmOfAsync(stop => http.GetAsync(url, stop)));
    }

    private static async Task<string> AlarmOfAsync(BackgroundJob job)
    {
        var time = new FakeTimeProvider();
        var jobs = new JobSupervisor(new("applejack"), time, new ListLogger());
        jobs.Add("job", job);
        using var stop = new CancellationTokenSource();
        var running = jobs.RunAsync(stop.Token);
        await Eventually.True(HasFailedOften, "the job has failed three times");
        var alarm = jobs.Alarms.Single().Because;
        await stop.CancelAsync();
        await running;
        return alarm;

        bool HasFailedOften()
        {
            if (jobs.Alarms.Any()) return true;
            time.Advance(TimeSpan.FromSeconds(0.5));
            return false;
        }
    }
}

using System.Net;
using ActorHa.Drivers.Hypervisors.Migration;

namespace ActorHa.Drivers.Tests.Migration;

/// <summary>The target resumes a guest only after the source has ended its process, which needs a complete copy.</summary>
public sealed class DirectResumeTests
{
    [Theory]
    [InlineData(true, false, "complete? killed resumed")]
    [InlineData(false, false, "complete?")]
    [InlineData(true, true, "complete?")]
    public async Task The_steps_of_a_direct_resume_happen_in_order_or_not_at_all(bool isComplete, bool isCancelled, string expected)
    {
        // On a slow machine an answer can come too late, which leaves the rest to the journal.
        var steps = "";
        for (var tries = 0; tries < 20 && steps != expected; tries++)
            Assert.StartsWith(steps = await PlayAsync(isComplete, isCancelled), expected, StringComparison.Ordinal);
        Assert.Equal(expected, steps);
    }

    private static async Task<string> PlayAsync(bool isComplete, bool isCancelled)
    {
        var (steps, served, session) = (new List<string>(), new TaskCompletionSource(), new MigrationSession());
        using var target = new MigrationTunnel();
        target.ServeAgent = (line, closing) => DirectResumeProtocol
            .ServeAsync(line, () => Task.FromResult(Step("complete?") && isComplete), () => Task.FromResult(Step("resumed")), closing)
            .ContinueWith(_ => served.SetResult(), TaskScheduler.Default);
        var port = target.Receive(IPAddress.Loopback, session.OpenTunnel().Fingerprint, "unused");
        var line = session.OpenTunnel().ConnectToAgentAsync(new(IPAddress.Loopback, port), target.Fingerprint);
        await line;
        if (isCancelled) session.Abort();

        Assert.Equal(await DirectResumeProtocol.AskAsync(line, () => session.GiveUp(() => Step("killed"))), session.HasLeft);
        session.CloseTunnel();
        await served.Task.WaitAsync(TimeSpan.FromMinutes(1));
        return string.Join(' ', steps);

        bool Step(string name)
        {
            lock (steps) steps.Add(name);
            return true;
        }
    }
}

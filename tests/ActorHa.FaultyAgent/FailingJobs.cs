using ActorHa.Agent.Modules;

namespace ActorHa.FaultyAgent;

/// <summary>While a file exists in the agent's state directory, every background job is interrupted and throws.</summary>
public sealed class FailingJobs(string stateDirectory)
{
    /// <summary>Name of the file.</summary>
    public const string FileName = "fail-jobs";

    private readonly string _file = Path.Combine(stateDirectory, FileName);

    /// <summary>The job, with that fault.</summary>
    public BackgroundJob Decorate(string name, BackgroundJob job) => async stop =>
    {
        using var interrupt = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var running = File.Exists(_file) ? Task.CompletedTask : job(interrupt.Token);
        while (!File.Exists(_file))
        {
            if (await Task.WhenAny(running, Task.Delay(TimeSpan.FromSeconds(1), CancellationToken.None)) != running) continue;
            await running;
            return;
        }

        await interrupt.CancelAsync();
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        throw new InvalidOperationException($"an injected fault in {name}");
    };
}

using ActorHa.Ports.Api;

namespace ActorHa.Lab;

/// <summary>The time from the proof to a guest's first write, beside a start of the same guest without a fault.</summary>
internal sealed class StorageBench(StorageLab lab, TextWriter output)
{
    private string Vm => lab.Vms[0];

    /// <summary>Each run pulls the power of the VM's host. All but the last bring it back.</summary>
    public async Task RunAsync(int runs)
    {
        List<double[]> rows = [];
        // Just after a boot, the forecast knows only a start and a check of the fence device that the boot has slowed down.
        await lab.AwaitProtectionAsync();
        await PlainStartAsync();
        for (var run = 1; run <= runs; run++)
        {
            await lab.AwaitProtectionAsync();
            var host = await lab.HostOfAsync(Vm);
            var forecast = (await lab.AskAsync<ForecastDto>($"forecast {host}")).Hosts.Single().Vms.Single().Seconds!.Value;
            lab.Say($"pulling the power of {host}");
            var pulled = DateTimeOffset.UtcNow;
            await lab.PullAsync(host);
            var (written, proven) = (lab.Referee.FirstWrite(Vm), await NewestAsync("HostFenced"));
            lab.Say($"{Vm} has written on {StorageLab.Other(host)}, {(written - proven).TotalSeconds:0.0} s after the proof");
            await lab.JudgeAsync();
            rows.Add([(written - pulled).TotalSeconds, forecast, (written - proven).TotalSeconds, await PlainStartAsync()]);
            if (run < runs) await lab.RunAsync("on", host);
        }

        string[] names = ["from the pull to the first write", "the forecast of that", "from the proof to the first write", "a plain start"];
        output.WriteLine($"{Vm}, median of {runs} (each run); no completed write was lost");
        foreach (var (i, name) in names.Index())
            output.WriteLine($"  {name,-34} {Median(row => row[i]),5:0.0} s  ({string.Join(", ", rows.Select(row => $"{row[i]:0.0}"))})");
        output.WriteLine($"  {"more than a plain start",-34} {Median(row => row[2]) - Median(row => row[3]),5:0.0} s");

        double Median(Func<double[], double> of) => rows.Select(of).Order().ElementAt(rows.Count / 2);
    }

    private async Task<double> PlainStartAsync()
    {
        await lab.ActorHaAsync($"vm stop {Vm}");
        await lab.AwaitAsync($"{Vm} to stop", async () => (await lab.AskAsync<StatusDto>("status")).Vms.Single().State == VmState.Stopped);
        await Task.Delay(TimeSpan.FromSeconds(6));
        await lab.ActorHaAsync($"vm start {Vm}");
        await lab.AwaitWritesAsync();
        return (lab.Referee.FirstWrite(Vm) - await NewestAsync("VmAssigned")).TotalSeconds;
    }

    private async Task<DateTimeOffset> NewestAsync(string kind) =>
        (await lab.HistoryAsync()).Last(entry => entry.Events.Any(e => e.Contains($"\"{kind}\"", StringComparison.Ordinal))).When;
}

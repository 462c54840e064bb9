using System.Globalization;

namespace ActorHa.Lab;

/// <summary>What ops/storage-lab runs in the network of a site that is up.</summary>
internal static class StorageCli
{
    /// <param name="args">The script, what to do, the number of runs, and the kinds of storage.</param>
    /// <param name="output">For the steps and the result.</param>
    /// <param name="error">For what has failed.</param>
    public static async Task<int> RunAsync(string[] args, TextWriter output, TextWriter error)
    {
        using var lab = new StorageLab(args[0], args[3..], output);
        lab.Referee.Listen();
        try
        {
            await (args[1] switch
            {
                "bench" => new StorageBench(lab, output).RunAsync(int.Parse(args[2], CultureInfo.InvariantCulture)),
                "cut-and-pull" => new StorageTrials(lab).CutAndPullAsync(),
                "two-primaries" => new DrbdTrials(lab).TwoPrimariesAsync(),
                "by-hand" => new DrbdTrials(lab).FailoverByHandAsync(),
                "moved-volume" => new DiskTrials(lab).MovedVolumeAsync(),
                "second-address" => new NfsTrials(lab).SecondAddressAsync(),
                "upgrade" => new DiskTrials(lab).UpgradeAsync(),
                _ => new StorageTrials(lab).RunAsync(),
            });
            return 0;
        }
        catch (LabException e)
        {
            await error.WriteLineAsync($"FAILED: {e.Message}");
            return 1;
        }
    }
}

using System.Collections.Immutable;
using ActorHa.Lab.Demo;
using ActorHa.Lab.Referee;

namespace ActorHa.Lab.Guests;

/// <summary>The lines that one VM's guest has written to its serial port, in the order of their arrival.</summary>
public sealed record GuestMarks(ImmutableArray<SerialLine> Lines)
{
    /// <summary>Whether its counter has ever gone back.</summary>
    public bool HasRebooted => Pairs.Any(pair => pair.Second.Counter <= pair.First.Counter);

    /// <summary>The longest time between two lines.</summary>
    public double LongestPauseMs => Pairs.Select(pair => pair.Second.ArrivalMs - pair.First.ArrivalMs).DefaultIfEmpty(double.NaN).Max();

    private IEnumerable<(SerialLine First, SerialLine Second)> Pairs => Lines.Zip(Lines.Skip(1));

    /// <summary>Reads a recorder's log. A line that a migration has cut in two is left out.</summary>
    public static GuestMarks Read(string directory, string vm) =>
        new([.. SerialLine.ReadLog(SerialRecorder.LogOf(directory, vm)).Where(line => line.Vm == vm)]);

    /// <summary>Waits until the guest writes another line.</summary>
    /// <exception cref="LabException">It stays silent.</exception>
    public static Task AwaitNextAsync(string directory, string vm)
    {
        var now = LabClock.Now;
        return RunningSite.AwaitConditionAsync(
            $"the guest of {vm} to run",
            () => Task.FromResult(Read(directory, vm).Lines is [.., var last] && last.ArrivalMs > now),
            TimeSpan.FromSeconds(60));
    }

    /// <summary>The lines from the last one before a moment.</summary>
    public GuestMarks Since(double ms) => new([.. Lines.Skip(Lines.Count(line => line.ArrivalMs < ms) - 1)]);
}

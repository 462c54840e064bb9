using ActorHa.Core;
using ActorHa.Snmp;

namespace ActorHa.Drivers.Fencing.ModularServer;

/// <summary>A reading for a check.</summary>
/// <param name="Reading">The power.</param>
/// <param name="RoundTrip">How long its request took.</param>
/// <param name="HasTimedOut">Whether that request got no answer.</param>
internal sealed record TimedReading(PowerReading Reading, TimeSpan RoundTrip, bool HasTimedOut = false);

/// <summary>Reads a blade's power for a check. The chassis serves one request at a time, and other members may be checking too.</summary>
internal sealed class TimedBladeReader(ModularServerChassis chassis, Func<TimeSpan, CancellationToken, Task<SnmpAnswer>> askAsync)
{
    public const string SlownessHint = "if it is only slow, increase cluster.timers.device-patience";

    private const int TriesWhileSilent = 3;

    /// <summary>With their pauses, these outlast the rest of the other members' checks at one answer a second.</summary>
    private const int TriesWhileBusy = 8;

    /// <summary>
    /// For each answer of the first contact, when a slow chassis also answers copies of the requests. This holds up no power-off, because
    /// there is no stamp before that contact.
    /// </summary>
    private static readonly TimeSpan FirstContactTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Reads the power with one request, after the first contact if that is still to come.</summary>
    public async Task<TimedReading> ReadOnceAsync(TimeSpan timeout, CancellationToken cancel)
    {
        if (chassis.Manager.Now is null)
        {
            var first = await askAsync(timeout > FirstContactTimeout ? timeout : FirstContactTimeout, cancel);
            if (chassis.Manager.Now is null) return new(ReadingOf(first), TimeSpan.Zero);
        }

        var began = chassis.Time.GetTimestamp();
        var answer = await askAsync(timeout, cancel);
        var roundTrip = chassis.Time.GetElapsedTime(began);
        var reading = ReadingOf(answer);
        return answer is SnmpAnswer.NoAnswer
            ? new(reading with { Detail = $"{reading.Detail}; {SlownessHint}" }, roundTrip, HasTimedOut: true)
            : new(reading, roundTrip);
    }

    /// <summary>
    /// Reads the power, and asks again after a timeout. Each try has the timeout of a fence, so a chassis that is too slow for a fence
    /// fails. Late answers tell a busy chassis from a silent one.
    /// </summary>
    public async Task<TimedReading> ReadInTimeAsync(TimeSpan timeout, CancellationToken cancel)
    {
        var lateAnswersBefore = chassis.LateAnswers;
        for (var tries = 1; ; tries++)
        {
            var read = await ReadOnceAsync(timeout, cancel);
            var isBusy = chassis.LateAnswers > lateAnswersBefore;
            var wasLastTry = tries >= (isBusy ? TriesWhileBusy : TriesWhileSilent);
            if (!read.HasTimedOut || wasLastTry) return read;

            // Each try that is given up still takes the chassis' time, so the others would hardly advance without a pause.
            if (isBusy) await Task.Delay(timeout * 2, chassis.Time, cancel);
        }
    }

    private PowerReading ReadingOf(SnmpAnswer answer) => ModularServerMib.Read(answer, chassis.Options.Serial);
}

using ActorHa.World;

namespace ActorHa.Simulation;

/// <summary>
/// A host with a watchdog returns during its fence, and fails again later. Its request stays open in between, because the fence device
/// acknowledges no command.
/// </summary>
internal static class DisputeFault
{
    public static readonly FaultKind Kind = new("a host returns during its fence", "watchdog", 0, Whom.Host, Begin);

    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(250);

    private static readonly string[] Afterwards =
        ["isolated", "isolated", "hung", "agent crashes", "link cut", "link cut one way", "links bad", "mind stuck", "deaf"];

    /// <summary>One in two plans of sites with watchdogs.</summary>
    public static IEnumerable<Fault> Draw(Random own, double within)
    {
        if (own.Next(2) > 0) yield break;
        yield return new Fault(own.NextDouble() * within, Kind.Name, own.Next(2), 40 + own.Next(120), own.Next(1 << 20));
    }

    private static Action Begin(WorldModel w, SimMember m, Fault f)
    {
        var own = new Random(f.Salt);
        var endSilence = Catalogue.Of("chassis silent").Begin(w, m, f);
        var endOfHostsFault = Catalogue.Of("isolated").Begin(w, m, f);
        var isOver = false;
        AwaitRequest();
        return () =>
        {
            isOver = true;
            endOfHostsFault?.Invoke();
            endSilence?.Invoke();
        };

        void AwaitRequest()
        {
            if (w.Journal.State.Host(m.Name).Request is null) Later(LookEvery, AwaitRequest);
            else Later(TimeSpan.FromSeconds(own.NextDouble() * 4), Return);
        }

        void Return()
        {
            endOfHostsFault?.Invoke();
            endOfHostsFault = null;
            Later(TimeSpan.FromSeconds(own.NextDouble() * 30), FailAgain);
        }

        void FailAgain() => endOfHostsFault = Catalogue.Of(Afterwards[own.Next(Afterwards.Length)]).Start(w, f);

        void Later(TimeSpan delay, Action step) => w.Time.After(delay, () =>
        {
            if (!isOver) step();
        });
    }
}

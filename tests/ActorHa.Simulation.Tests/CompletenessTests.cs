using ActorHa.Core;

namespace ActorHa.Simulation.Tests;

/// <summary>The simulator finds only what its world can do. These tests fail when the world falls behind the product.</summary>
public sealed class CompletenessTests
{
    [Fact]
    public void Operators_know_every_command_of_the_product() => Assert.Empty(KindsOf<Command>().Except(Sessions.Commands.Keys));

    [Theory]
    [InlineData("maintenance until the work is done")]
    [InlineData("cluster stopped and held")]
    [InlineData("unprotect")]
    public void Every_command_is_given_in_every_mode(string mode)
    {
        var given =
            from plan in Enumerable.Range(1, 2000).Select(Plan.Of)
            from during in plan.Faults.Where(fault => fault.Kind == mode)
            from fault in plan.Faults.Where(fault => fault.At > during.At && fault.At < during.At + during.For)
            select fault.Kind;
        Assert.Empty(Sessions.Commands.Values.Select(kind => kind.Name).Except(given));
    }

    [Fact]
    [Trait("Length", "Medium")]
    public void Random_seeds_bring_every_command_and_every_report_of_a_driver()
    {
        HashSet<object> missing =
        [
            .. KindsOf<Command>(), .. KindsOf<QuorumMessage>(), .. KindsOf<VmMessage>(),
            .. Enum.GetValues<MigrationStep>(), .. Enum.GetValues<MigrationOutcome>(), .. Enum.GetValues<OperationKind>(),
        ];
        // Any task that has no kind of its own. The rules treat it as they treat a snapshot.
        missing.Remove(OperationKind.Other);
        for (var seed = 1; seed <= 300 && missing.Count > 0; seed++) Run.Play(Plan.Of(seed), world => world.OnMessage = Note);
        Assert.Empty(missing);

        void Note(object message)
        {
            missing.Remove(message.GetType());
            if (message is CommandReceived commanded) missing.Remove(commanded.Command.GetType());
            if (message is VmScanned { Activity.Task: { } task }) missing.Remove(task.Kind);
            if (message is VmMigrated step) missing.ExceptWith([step.Step, step.Answer.Outcome]);
        }
    }

    private static IEnumerable<Type> KindsOf<T>() =>
        typeof(T).Assembly.GetTypes().Where(type => type.IsSubclassOf(typeof(T)) && !type.IsAbstract);
}

using System.Text;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>What somebody can make of the journal who may write anything to etcd, and lacks the hosts' key.</summary>
public sealed class SignatureTests
{
    private static readonly TestKeys Hosts = new("hosts"), Forger = new("forger");

    private readonly JournalLine _line = new();

    [Theory]
    [InlineData("unsigned")]
    [InlineData("in a host's name")]
    [InlineData("another key")]
    [InlineData("changed after signing")]
    [InlineData("events behind the signature")]
    public void A_forged_configuration_is_ignored_and_the_member_carries_on(string how)
    {
        Add(Hosts, Configures(), new SigningBegan(Hosts.Key));
        var forged = _line.Entry(W, Configures(number: 2));
        var signed = Encoding.UTF8.GetString(Signatures.Sign(_line.State, forged, Hosts).Bytes);
        _line.Add(how switch
        {
            "unsigned" => JournalCodec.Encode(forged),
            "in a host's name" => JournalCodec.Encode(forged with { Who = A }),
            "another key" => Signatures.Sign(ClusterState.Empty, forged with { Events = [.. forged.Events, Begins(Forger)] }, Forger).Bytes,
            "changed after signing" => Encoding.UTF8.GetBytes(signed.Replace("mail", "evil", StringComparison.Ordinal)),
            _ => Encoding.UTF8.GetBytes($"{signed[..^1]},\"events\":[{JournalCodec.Print(forged.Events[0])}]}}"),
        });
        var (engine, _) = Read();
        Assert.Null(engine.ReadOnly);
        Assert.Equal((1, 2, Hosts.Key), (engine.State.ConfigNumber, engine.State.Trust!.Rejected, engine.State.Trust.Key));
    }

    [Fact]
    public void A_signed_configuration_counts_and_so_does_a_witness_command()
    {
        Add(Hosts, Configures(), Begins(Hosts));
        Add(Hosts, Configures(number: 2));
        _line.Add(W, new VmWanted(Mail, false, "ann"));
        var state = Read().Engine.State;
        Assert.Equal((2, false, 0), (state.ConfigNumber, state.Vm(Mail).Wanted, state.Trust!.Rejected));
    }

    [Theory]
    [InlineData("no key")]
    [InlineData("its own key")]
    [InlineData("the hosts' key without their signature")]
    [InlineData("its own key, and then the hosts'")]
    public void Nothing_is_shown_of_a_journal_that_was_replaced_as_a_whole(string names)
    {
        _line.Add(W, Configures());
        if (names.StartsWith("its own", StringComparison.Ordinal)) Add(Forger, Begins(Forger));
        if (names.Contains("the hosts'", StringComparison.Ordinal)) Add(Forger, Begins(Hosts));
        foreach (var snapshot in new[] { null, new SnapshotOffered(_line.Head, _line.State) })
        {
            var (engine, effects) = Read(snapshot);
            Assert.Contains("no host has signed this journal", engine.ReadOnly);
            Assert.Equal((0, false), (engine.State.ConfigNumber, engine.HasRead));
            Assert.DoesNotContain(effects, effect => effect is StateChanged or OrdersChanged or SendAppend);
        }
    }

    [Fact]
    public void A_signed_snapshot_is_used()
    {
        Add(Hosts, Configures(), Begins(Hosts));
        Add(Hosts, Joins(A));
        var (engine, effects) = Read(new(_line.Head, _line.State));
        Assert.Equal((true, 1), (effects.OfType<SnapshotJudged>().Single().Believed, engine.State.ConfigNumber));
    }

    [Fact]
    public void A_forged_restore_cannot_bring_its_own_key()
    {
        Add(Hosts, Configures(), Begins(Hosts));
        var restore = _line.Entry(A, new JournalRestored(""), Begins(Forger), Configures(number: 2)) with { Lineage = 2 };
        _line.Add(Signatures.Sign(_line.State, restore, Forger).Bytes);
        var (engine, _) = Read();
        Assert.Contains("not the hosts'", engine.ReadOnly);
        Assert.Equal(1, engine.State.ConfigNumber);
    }

    [Fact]
    public void A_backup_from_before_a_rotation_is_accepted_on_a_host()
    {
        Add(new("former"), Configures(), new SigningBegan("former"));
        var (engine, _) = Read();
        engine.Receive(new QuorumProbeSettled(At(0), true, ""), At(0), default);
        var effects = engine.Receive(new CommandReceived(1, new AcceptJournal(_line.State.Config.Name, "ann")), At(0), default);
        _line.Add(effects.OfType<SendAppend>().Single().Bytes);
        engine.Receive(new AppendSettled(AppendFate.Committed, ""), At(0), default);
        Assert.All([engine, Read().Engine], member => Assert.Equal((null, Hosts.Key), (member.ReadOnly, member.State.Trust!.Key)));
    }

    [Fact]
    public void A_witness_brings_in_no_name_and_speaks_for_no_host()
    {
        var s = Case.TheSite().State;
        Event[] refused =
        [
            new StandbyBegan(new("../x"), ""), new AgentStarted(A, RunOf(A, 2), ""), new RotationStepDone(A, RotationStep.Accept),
            new SecretReceived(A, 1), new AgentStopAnnounced(A, Sec(60)), Fenced(A), Joins(A, 2), new VmReleased(Mail, E(1), false),
            new VmSnapshotsRecorded(Mail, "<x/>"), new DashboardUserSet("ann", null), new RotationRequested("", [A]),
        ];
        Assert.All(refused, e => Assert.False(WitnessRights.Allow(s, W, [new StandbyBegan(A, ""), e])));
        Assert.True(WitnessRights.Allow(s, W, [new StandbyBegan(A, "")]));
        Assert.False(WitnessRights.Allow(s, A, [new AgentStarted(A, RunOf(A, 2), "")]));
    }

    private static SigningBegan Begins(TestKeys keys) => new(keys.Key);

    private void Add(TestKeys keys, params Event[] events) => _line.Add(Signatures.Sign(_line.State, _line.Entry(A, events), keys).Bytes);

    private (DecisionEngine Engine, List<QuorumEffect> Effects) Read(SnapshotOffered? snapshot = null)
    {
        var engine = new DecisionEngine(new View { Self = B, Run = RunOf(B), Keys = Hosts }, null, []);
        List<QuorumEffect> all = [];
        for (QuorumMessage? next = snapshot is null ? new DecisionTick() : snapshot; next is not null;)
        {
            var effects = engine.Receive(next, At(0), default);
            all.AddRange(effects);
            next = effects.OfType<ReadTail>().Select(r => new TailRead(_line.Head, [.. _line.Raws.Skip((int)r.After)])).LastOrDefault();
        }
        return (engine, all);
    }

    [Fact]
    public void A_witness_neither_releases_a_vm_nor_brings_in_a_name()
    {
        var s = Case.TheSite().State;
        Assert.True(WitnessRights.Allow(s, W, [new VmGivenBack(Mail, A)]));
        Assert.False(WitnessRights.Allow(s, W, [new VmGivenBack(Mail, A) { IsReleased = true }]));
        Assert.False(WitnessRights.Allow(s, W, [new VmGivenBack(Mail, new("stranger"))]));
        Assert.False(WitnessRights.Allow(s, W, [new VmGivenBack(new("stranger"), A)]));
    }
}

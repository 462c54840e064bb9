using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>Rotations, and the rules of a cluster whose hosts sign.</summary>
public sealed class TrustRuleTests
{
    private static readonly ProofReported Reported = new(E(5), A, new(Proof.Device, []));

    [Theory]
    [InlineData(Verdict.PoweredOff, Power.Off, true)]
    [InlineData(Verdict.Silent, Power.Unknown, true)]
    [InlineData(Verdict.Silent, Power.On, false)]
    [InlineData(Verdict.Alive, Power.Unknown, false)]
    [InlineData(Verdict.AgentSilent, Power.Unknown, false)]
    [InlineData(Verdict.Looking, Power.Unknown, false)]
    public void A_host_takes_a_witness_proof_only_if_it_sees_nothing_against_it(Verdict verdict, Power power, bool counts)
    {
        var site = As(Signed().And(Asks(A, W), Switches(A, W), Reported), B).Sees(A, verdict, 5, power);
        Assert.Equal(counts, FenceRules.CheckReported(site.State, site.View, new())?.Events.OfType<HostFenced>().Any() == true);
    }

    [Fact]
    public void A_witness_says_where_to_apply_a_configuration_and_takes_everyday_commands()
    {
        var site = As(Signed(), W);
        site.Commands(FileWith(site, _ => { })).ThenNothing("run the command on applejack or rainbowdash");
        site.Commands(new MoveVm(Mail, B, "ann")).ThenRecords<VmMoveOrdered>();
        site.Commands(new SetMaintenance(true, null, "ann")).ThenRecords<MaintenanceBegan>();
    }

    [Fact]
    public void A_host_without_the_key_records_nothing_and_says_so() =>
        Signed().As(B, run: 2).Decides().ThenNothing("lacks the CA's key", alarm: true);

    [Fact]
    public void A_witness_without_passwords_leaves_the_devices_to_the_hosts()
    {
        var site = Case.TheSite(b => b.Policies = b.Policies with { WitnessFences = false }).As(W);
        Assert.True(CommandDecider.Decide(site.State, site.View, new PowerHost(A, false, true, "ann")).IsForAnotherMember);
        site.And(Asks(A, B)).Later(60).Sees(A, Verdict.Silent, 60).Decides().ThenNothing("leaves the fence");
    }

    [Fact]
    public void The_new_key_signs_when_all_have_it_and_members_take_turns()
    {
        var site = Begun().And(new EntryRejected());
        As(site, B).Commands(new FinishRotationStep("next", RotationStep.Accept)).ThenNothing("nothing waits");
        As(site, A).Commands(new FinishRotationStep("other", RotationStep.Accept)).ThenNothing("nothing waits");
        Assert.Equal("key", Done(site, RotationStep.Accept, A, B).State.Trust!.Key);
        site.Later(200).Decides().ThenSays("waits for witness", alarm: true);
        Assert.Equal("next", Done(site, RotationStep.Accept, W).State.Trust!.Key);
        Assert.True(Done(Done(site, RotationStep.Use, A, B, W), RotationStep.Drop, A, B, W).State.Trust is { Rotation: null, Rejected: 0 });
    }

    [Fact]
    public void A_member_that_is_revoked_amid_a_rotation_gets_nothing_of_the_next_one()
    {
        var site = Done(Done(Begun(), RotationStep.Accept, A, B, W), RotationStep.Use, A, B).And(new RotationRequested("ann", [W]));
        Done(site, RotationStep.Drop, A, B).And(new AgentStarted(W, RunOf(W, 2), ""));
        As(site, A).Commands(new BeginRotation("third")).ThenRecords<RotationBegan>(began => began.Members.SequenceEqual([A, B]));
    }

    [Fact]
    public void Secrets_that_only_a_lost_host_has_are_given_up() => As(As(Begun(), B).After(new RotateSecrets(A, "ann")), B)
        .Commands(new BeginRotation("third")).ThenRecords<RotationBegan>(began => began.Members.SequenceEqual([B, W]));

    [Fact]
    public void A_file_without_a_member_revokes_it_but_not_in_an_older_cluster()
    {
        var file = FileWith(Signed(), _ => { });
        var without = file with { Config = file.Config with { Witnesses = [new("other")] } };
        As(Signed(), A).Commands(without).ThenRecords<RotationRequested>(requested => requested.Revoked.SequenceEqual([W]));
        As(Signed(), A).Commands(file).ThenRecordsNo<RotationRequested>();
        Case.TheSite().As(A).Commands(without).ThenRecordsNo<RotationRequested>();
    }

    [Fact]
    public void A_rotation_works_in_every_mode()
    {
        foreach (var mode in new Event[] { new MaintenanceBegan("", null), new ProtectionEnded(""), new ClusterStopBegan("", true, null) })
            As(Signed().And(mode), A).Commands(new RotateSecrets(null, "ann")).ThenRecords<RotationRequested>();
    }

    private static Case Signed() => Case.TheSite().And(new SigningBegan("key"));

    private static Case Begun() => As(Signed(), A).After(new RotateSecrets(null, "ann")).After(new BeginRotation("next"));

    private static Case As(Case site, MemberName self) =>
        site.As(self).Sees(v => v with { Keys = new TestKeys(site.State.Trust!.Key!, self != W) });

    private static Case Done(Case site, RotationStep step, params MemberName[] members) =>
        members.Aggregate(site, (c, member) => As(c, member).After(new FinishRotationStep("next", step)));
}

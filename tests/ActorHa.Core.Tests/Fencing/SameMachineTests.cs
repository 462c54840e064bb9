using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>Drills and joins ask the same question about a machine.</summary>
public sealed class SameMachineTests
{
    private const string Card = "00:00:5e:00:53:01", OtherCard = "00:00:5e:00:53:02", Tap = "fe:54:00:00:00:01", Veth = "02:00:00:00:00:01";

    [Theory]
    [InlineData($"{Card} {Tap}", "", Card, "a", true)]
    [InlineData($"{Card} {OtherCard}", "a", Card, "a", true)]
    [InlineData($"{Veth} {Tap}", "", Veth, "", true)]
    [InlineData(Card, "a", Card, "b", false)]
    [InlineData(Card, "a", OtherCard, "a", false)]
    [InlineData($"{Card} {Tap}", "", $"{OtherCard} {Tap}", "", false)]
    public void A_machine_is_the_same_with_a_card_in_common_and_no_other_uuid(
        string macs, string uuid, string otherMacs, string otherUuid, bool isSame)
    {
        var (one, other) = (new Machine([.. macs.Split(' ')], uuid), new Machine([.. otherMacs.Split(' ')], otherUuid));
        Assert.Equal((isSame, isSame), (one.IsSameAs(other), other.IsSameAs(one)));
    }

    [Theory]
    [InlineData("uuid", true)]
    [InlineData("another", false)]
    public void A_plugs_drill_as_earlier_versions_stored_it_counts_for_its_machine(string uuid, bool counts)
    {
        var c = Case.Given(Configures(b => b.Devices = [World.DeviceKind.Plug]));
        var stored = $"{Card},{Tap} at shelly 192.0.2.31 0  for uuid/";
        c.And(Joins(A) with { Macs = [Card] }, new HardwareReported(A, new(uuid, "", false)), new SmartPlugsDrilled(A, stored));
        Assert.Equal(counts, Arming.IsDrilled(c.State, A, level: 0));
    }

    [Fact]
    public void Another_machine_with_the_old_card_does_not_join_while_the_old_one_may_run_vms()
    {
        var c = Case.TheSite().And(new HardwareReported(A, new("uuid", "", false))).As(A, life: 2);
        c.Sees(v => v with { Macs = Joins(A).Macs, Hardware = new("another", "", false) });
        c.Decides().ThenNothing("another machine is called applejack");
    }
}

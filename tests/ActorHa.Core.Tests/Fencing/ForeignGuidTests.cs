using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>rainbowdash checks the BMC of applejack, whose fencing was armed.</summary>
public sealed class ForeignGuidTests
{
    private readonly Case _site = Case.TheSite();

    [Fact]
    public void A_drill_arms_a_bmc_only_for_the_guid_that_it_had()
    {
        Assert.False(IsArmedAfter("first"));
        _site.And(FenceLevels.Result(_site.State, A, 0, hasCut: false));
        Assert.False(IsArmedAfter("first"));
        _site.And(FenceLevels.Result(_site.State, A, 0, hasCut: true));
        Assert.True(IsArmedAfter("first"));
        Assert.False(IsArmedAfter("second"));
    }

    [Fact]
    public void A_bmc_that_has_its_hosts_uuid_again_needs_no_drill()
    {
        Assert.False(IsArmedAfter("first"));
        Assert.True(IsArmedAfter(null));
    }

    [Fact]
    public void Another_machine_that_is_off_disarms_too() => Assert.False(IsArmedAfter("first", isReady: false));

    [Fact]
    public void A_bmc_without_a_guid_counts_only_after_a_drill()
    {
        Assert.False(IsArmedAfter(Bmcs.NoGuid));
        Assert.True(FenceLevels.AwaitsDrill(_site.State, A, 0));
        _site.And(FenceLevels.Result(_site.State, A, 0, hasCut: true));
        Assert.True(IsArmedAfter(Bmcs.NoGuid));
    }

    [Fact]
    public void A_drill_from_before_the_upgrade_counts_for_a_bmc_without_a_guid()
    {
        _site.And(FenceLevels.Result(_site.State, A, 0, hasCut: true));
        Assert.True(IsArmedAfter(Bmcs.NoGuid));
    }

    [Fact]
    public void A_guid_that_comes_and_goes_does_not_undo_a_failed_drill()
    {
        _site.And(FenceLevels.Result(_site.State, A, 0, hasCut: false));
        Assert.False(IsArmedAfter(Bmcs.NoGuid));
        Assert.False(IsArmedAfter(null));
    }

    private bool IsArmedAfter(string? guid, bool isReady = true)
    {
        Check(guid, isReady);
        _site.Settle();
        return Arming.WhyNot(_site.State, A).Length == 0;
    }

    private void Check(string? guid, bool isReady)
    {
        var check = new Protection(isReady, false, Arming.Fingerprint(_site.State, A), "", _site.Later(0.1).View.Now);
        check = guid is null ? check with { IdentifyingLevels = [0] } : check with { ForeignGuids = check.ForeignGuids.Add(0, guid) };
        _site.Sees(v => v with { Protections = v.Protections.SetItem(A, check) });
    }
}

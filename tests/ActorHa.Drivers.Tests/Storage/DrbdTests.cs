using ActorHa.Drivers.Storage;
using ActorHa.Drivers.Storage.Drbd;

namespace ActorHa.Drivers.Tests.Storage;

/// <summary>DRBD 9 is known only from its output, in the format of drbd-utils' drbdsetup_events2.c.</summary>
public sealed class DrbdTests
{
    private const string Disk = "/dev/drbd/by-res/mail/0", Handler = "/bin/sh -c /usr/lib/actorha/drbd-fence-peer\n";
    private const string Guarded = "  protocol C; # default\n  fencing resource-and-stonith;\n";

    private const string TwoPrimaries = "  allow-two-primaries yes;\n";

    private const string TieBreaker = """
        exists connection name:mail conn-name:witness connection:Connected role:Secondary
        exists peer-device name:mail conn-name:witness volume:0 peer-disk:Diskless peer-client:yes resync-suspended:no

        """;

    private static readonly VmStorageParts OnLinstor = new([], []) { OfHypervisor = [("mirror:mail", Disk)] };

    private readonly ScriptedHost _host = new();

    [Theory]
    [InlineData("Connected", "UpToDate", "UpToDate", true, true)]
    [InlineData("Connected", "UpToDate", "Inconsistent", true, false)]
    [InlineData("Connecting", "UpToDate", "DUnknown", true, false)]
    [InlineData("Connecting", "UpToDate", "UpToDate", true, false)]
    [InlineData("Connecting", "Consistent", "DUnknown", true, false)]
    [InlineData("Connecting", "Outdated", "DUnknown", false, false)]
    [InlineData("Connected", "Diskless", "UpToDate", false, false)]
    public void Only_two_connected_and_complete_copies_are_in_sync(string link, string disk, string peer, bool isUsable, bool isInSync)
    {
        foreach (var isNine in new[] { false, true })
        {
            var copy = Assert.Single(DrbdStatus.Parse(Status("Secondary", link, disk, peer, isNine))).Copy;
            Assert.Equal(("mail", isUsable, isInSync), (copy.Resource, copy.IsUsable, copy.IsInSync));
        }
    }

    [Fact]
    public void Damaged_output_never_makes_an_outdated_copy_usable()
    {
        var (random, text) = (new Random(1), Status("Secondary", "Connected", "Outdated", "UpToDate", isNine: true));
        for (var i = 0; i < 2000; i++)
        {
            var at = random.Next(text.Length);
            var damaged = text.Remove(at, random.Next(Math.Min(4, text.Length - at))).Insert(at, $"{" :\nx"[random.Next(4)]}");
            Assert.DoesNotContain(DrbdStatus.Parse(damaged), status => status.Copy.IsUsable);
        }
    }

    [Theory]
    [InlineData(Guarded, Handler, true)]
    [InlineData("  protocol A;\n  fencing resource-and-stonith;\n", Handler, false)]
    [InlineData("  protocol C;\n  fencing resource-only;\n", Handler, false)]
    [InlineData(Guarded, "/bin/sh -c /usr/lib/drbd/crm-fence-peer.sh\n", false)]
    public async Task A_resource_is_guarded_only_with_all_three_settings(string options, string handler, bool isGuarded)
    {
        Has(Status("Primary", "Connected", "UpToDate", "UpToDate"), options, handler);
        Assert.Equal(isGuarded, Assert.Single((await _host.LookAsync(Disk)).Replicas).IsGuarded);
        Assert.Equal(isGuarded, _host.Storage.Drbd.CopyOf("mail")!.IsGuarded);
    }

    [Theory]
    [InlineData(true, "claim, drbdadm primary mail")]
    [InlineData(false, "claim")]
    public async Task A_copy_without_its_peer_is_promoted_only_after_the_cluster_has_allowed_it(bool isAllowed, string steps)
    {
        Has(Status("Secondary", "Connecting", "UpToDate", "DUnknown"));
        _host.AllowsStart = isAllowed;
        Assert.Equal(isAllowed, await _host.PrepareAsync(Disk) is null);
        Assert.Equal(steps, string.Join(", ", _host.Steps.Where(step => !step.StartsWith("drbdsetup", StringComparison.Ordinal))));
    }

    [Fact]
    public async Task A_promotion_beside_a_dead_primary_is_tried_twice_at_once()
    {
        Has(Status("Secondary", "Connected", "UpToDate", "UpToDate").Replace("Connected role:Secondary", "Connected role:Primary"));
        _host.Outputs["drbdadm primary"] = null;
        Assert.True((await _host.PrepareAsync(Disk))!.IsTemporary);
        Assert.Equal(["claim", "drbdadm primary mail", "drbdadm primary mail"], _host.Steps[^3..]);
    }

    [Theory]
    [InlineData("Primary", false)]
    [InlineData("Secondary", true)]
    public async Task A_vm_is_released_only_from_a_copy_that_is_no_longer_primary(string role, bool isReleased)
    {
        Has(Status(role, "Connected", "UpToDate", "UpToDate"));
        _host.Outputs["drbdadm secondary"] = null;
        Assert.Equal(isReleased, await _host.Storage.ReleaseAsync(ScriptedHost.Vm, () => new([Disk], []), CancellationToken.None) is null);
    }

    [Theory]
    [InlineData("majority", 0)]
    [InlineData("off", 1)]
    [InlineData("1", 1)]
    public async Task A_resource_with_a_quorum_of_its_own_is_left_to_DRBD(string quorum, int replicas)
    {
        Has(Status("Secondary", "Connected", "UpToDate", "UpToDate", isNine: true), $"  quorum {quorum};\n{Guarded}");
        var facts = await _host.LookAsync(Disk);
        Assert.Equal((replicas, 0), (facts.Replicas.Length, facts.Doubts.Length));
    }

    [Theory]
    [InlineData("majority", "", "Connected", "UpToDate", "a tie-breaker")]
    [InlineData("2", "", "Connected", "UpToDate", "a tie-breaker")]
    [InlineData("majority", "Diskless peer-client:yes", "Connected", "UpToDate", null)]
    [InlineData("majority", "UpToDate peer-client:no", "Connected", "UpToDate", null)]
    [InlineData("all", "UpToDate peer-client:no", "Connected", "UpToDate", "a tie-breaker")]
    [InlineData("majority", "Diskless peer-client:yes", "Connected", "Inconsistent", "an up-to-date and")]
    [InlineData("majority", "Diskless peer-client:yes", "Connecting", "UpToDate", "an up-to-date and")]
    public async Task A_host_that_could_not_write_after_its_peers_death_says_so(
        string quorum, string third, string link, string disk, string? lack)
    {
        var witness = third == "" ? "" : TieBreaker.Replace("Diskless peer-client:yes", third);
        Has(witness + Status("Secondary", link, disk, "UpToDate", isNine: true), $"  quorum {quorum};\n");
        foreach (var facts in new[] { await _host.LookAsync(Disk), await _host.LookAsync(OnLinstor) })
            Assert.Equal((lack, 0), (facts.Lack?[..(lack?.Length ?? 0)], facts.Doubts.Length));
    }

    [Fact]
    public async Task A_hypervisors_resource_without_quorum_is_in_doubt_and_the_cluster_is_asked_before_a_start()
    {
        Has(Status("Secondary", "Connected", "UpToDate", "UpToDate", isNine: true), "  quorum off;\n");
        var facts = await _host.LookAsync(OnLinstor);
        Assert.Equal(("mirror:mail", 0), (Assert.Single(facts.Doubts).Name, facts.Replicas.Length));
        _host.AllowsStart = false;
        Assert.NotNull(await _host.PrepareAsync(OnLinstor));
        Assert.DoesNotContain("drbdadm primary mail", _host.Steps);
    }

    [Theory]
    [InlineData("", false)]
    [InlineData(TwoPrimaries, true)]
    public async Task With_a_quorum_a_vm_moves_live_only_if_two_primaries_are_allowed(string option, bool isLive)
    {
        Has(TieBreaker + Status("Primary", "Connected", "UpToDate", "UpToDate", isNine: true), $"  quorum majority;\n{option}");
        Assert.Equal(isLive, await _host.Storage.WhyNotLiveAsync(() => new([Disk], [])) is null);
    }

    [Theory]
    [InlineData("", false)]
    [InlineData(TwoPrimaries, true)]
    public void A_copy_beside_a_primary_is_promoted_before_the_claim_only_if_two_are_allowed(string option, bool isPromoted)
    {
        Has(Status("Secondary", "Connected", "UpToDate", "UpToDate").Replace("Connected role:Secondary", "Connected role:Primary"), option);
        _host.Storage.Drbd.Prepare(new([Disk], []));
        Assert.Equal(isPromoted, _host.Steps.Contains("drbdadm primary mail"));
    }

    [Fact]
    public async Task A_device_whose_resource_is_down_is_missing()
    {
        _host.Paths["/dev/drbd3"] = "/dev/drbd3";
        var facts = await _host.LookAsync("/dev/drbd3");
        Assert.Equal(("/dev/drbd3", 0), ($"{facts.Missing}", facts.Doubts.Length));
    }

    [Theory]
    [InlineData("no", false)]
    [InlineData("fencing", true)]
    [InlineData("user,no-data", true)]
    public void A_copy_is_suspended_for_any_reason(string reason, bool isSuspended)
    {
        var status = Status("Primary", "Connecting", "UpToDate", "DUnknown").Replace(" suspended:no", $" suspended:{reason}");
        Assert.Equal(isSuspended, Assert.Single(DrbdStatus.Parse(status)).Copy.IsSuspended);
    }

    /// <summary>One that is not suspended may have writes of its own, which DRBD can be set to discard from a Secondary.</summary>
    [Theory]
    [InlineData("fencing", false, "drbdadm secondary mail, drbdadm connect mail")]
    [InlineData("fencing", true, "drbdadm secondary mail")]
    [InlineData("no", false, "")]
    public async Task The_second_primary_is_demoted_and_connected_only_while_it_is_suspended(string reason, bool isOpen, string steps)
    {
        Has(Status("Primary", "StandAlone", "UpToDate", "DUnknown").Replace(" suspended:no", $" suspended:{reason}"), TwoPrimaries);
        if (isOpen) _host.Outputs["drbdadm secondary"] = null;
        Assert.Null(await _host.Storage.ReleaseAsync(ScriptedHost.Vm, () => new([Disk], []), CancellationToken.None));
        Assert.Equal(steps, string.Join(", ", _host.Steps.Where(step => !step.StartsWith("drbdsetup", StringComparison.Ordinal))));
    }

    [Fact]
    public async Task A_second_primary_is_not_demoted_by_settings_that_were_read_before_it_was_allowed()
    {
        Has(Status("Secondary", "Connected", "UpToDate", "UpToDate"));
        await _host.LookAsync(Disk);
        Has(Status("Primary", "Connected", "UpToDate", "UpToDate").Replace("role:Secondary", "role:Primary"), Guarded + TwoPrimaries);
        Assert.Null(await _host.Storage.ReleaseAsync(ScriptedHost.Vm, () => new([Disk], []), CancellationToken.None));
        Assert.DoesNotContain("drbdadm secondary mail", _host.Steps);
    }

    private static string Status(string role, string link, string disk, string peer, bool isNine = false) => $"""
        exists resource name:mail role:{role} suspended:no
        exists connection name:mail conn-name:peer connection:{link} role:Secondary
        exists device name:mail volume:0 minor:3 disk:{disk}{(isNine ? " client:no quorum:yes" : "")}
        exists peer-device name:mail conn-name:peer volume:0 peer-disk:{peer}{(isNine ? " peer-client:no" : "")} resync-suspended:no
        exists -
        """;

    private void Has(string status, string options = Guarded, string handler = Handler)
    {
        _host.HasDevice(Disk, "drbd3");
        _host.Outputs["drbdsetup events2"] = status;
        _host.Outputs["drbdsetup show"] = options;
        _host.Outputs["drbdadm --dry-run"] = handler;
    }
}

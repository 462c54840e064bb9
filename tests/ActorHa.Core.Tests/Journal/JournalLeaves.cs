using System.Collections.Immutable;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>One test walks all leaves: a new kind of event needs a sample here, which evolves, round-trips and prints.</summary>
public sealed class JournalLeaves
{
    private static ImmutableDictionary<string, Event> Samples => new Event[]
    {
        Configures(number: 2), new MaintenanceBegan("operator", Sec(60)), new MaintenanceEnded("time"),
        new ConfigurationChanged(Mail, ["vms.mail.priority: 1 → 2"]),
        Joins(A, 2), Admits(A), new AgentStarted(W, RunOf(W, 2), "1.2"), new AgentStopAnnounced(A, Sec(30)), new HostLeaving(A, I(1)), new HostReleased(A, "operator"),
        new StandbyBegan(A, "operator"), new StandbyEnded(A, "operator"), new StandbyModeSet(A, true),
        Asks(A, B), Switches(A, B), new FenceEnded(E(5), A, 20, true, "answered"), new FenceLevelFailed(E(5), A, 0, "no answer"), new FenceWithdrawn(E(5), A, A), new FenceDisputed(E(5), A), new FenceChallenged(E(5), A), Fenced(A),
        new PowerOnOrdered(A, B, RunOf(B), "operator"), new PowerOnEnded(A, true, "reads on"),
        new DrillBegan(A, E(5), B, "operator"), new DrillEnded(A, DrillGrade.Good, "proven off after 0.5 s", Sec(0.3)),
        new FencingArmed(A, "mac at slot", "seen"), new FencingDisarmed(A, "another's slot"),
        new HardwareReported(A, new("uuid", "serial", false)), new SmartPlugsDrilled(A, "mac at plug"), new SleepChanged(A, "not masked"),
        new DeviceVoteRecorded(A, DeviceVote.Lowered),
        new HostKeptOff(A), new PowerOffsExpired(A), new FenceDisputedByPeer(E(5), A),
        new PowerFound(E(5), A, Power.On), new PowerFoundAfterProof(A), new PowerCutLapsed(A), new FenceDrillsVoided(A),
        new FenceLevelDrilled(A, "plug", HasCut: true), new DrillCutWrongly(A, "swapped", [B]), new ForeignGuidFound(A, "plug", "guid"),
        new WatchdogSuspended(A, I(1), "no other host could take its VMs"),
        new VmWritesStopped(Mail, new(I(1), DateTimeOffset.UnixEpoch)),
        new WatchdogDrillBegan(A, I(1), B, RunOf(B), RunOf(A), "operator"),
        new WatchdogLeftUnfed(A, new("/dev/watchdog0", "iTCO_wdt", Sec(10), Sec(20), ["mac"])), new WatchdogDrillTimed(A, Sec(19.5)),
        new WatchdogDrillEnded(A, WatchdogDrillOutcome.Passed), new WatchdogDrillVoided(A), new WatchdogDrillRepeated(A),
        new WatchdogArmed(A, I(1), Sec(10), Sec(6), "iTCO_wdt"), new WatchdogDisarmed(A, I(1), "no VM is here"), new FenceHalfProven(E(5), A, I(1), AProof),
        new VmAssigned(Mail, B, I(1), E(9)), new VmStarting(Mail, E(1), I(1), RunOf(A)), new VmStopping(Mail, E(1), RunOf(A), "operator"), new VmActive(Mail, E(1), 42),
        new VmFailed(Mail, E(1), "killed"), new VmTriedAgain(Mail, 2), new VmSteady(Mail, E(1)), new VmReleased(Mail, E(1), true),
        new VmWaiting(Mail, "waits for memory"), new VmDescribed(Mail, 4096, A), new VmWanted(Mail, false, "operator"),
        new VmShutdownTimeDescribed(Mail, Sec(400)),
        new VmStopTimedOut(Mail),
        new VmStopForced(Mail),
        new VmTakenOut(Mail, Sec(90), 4096), new ClusterStopBegan("operator", false, Sec(60)), new ClusterStopEnded("boot"),
        new GuestAnswered(Mail, E(1), "digest", Sec(3)), new GuestFailed(Mail, E(1), FailureCause.Probe, "refused"),
        new GuestChecked(Mail, E(1), 20, B, CheckResult.Fails), new GuestFailureEnded(Mail, E(1)), new GuestSteady(Mail, E(1)),
        new GuestRestartOrdered(Mail, E(1), FailureCause.Crash, "its guest has failed", B),
        new VmMoveOrdered(Mail, B, "operator"), new VmMoveDropped(Mail, "closed"),
        new VmStrayFound(Mail, B, I(1), RunOf(B), 7), new VmStrayStopped(Mail, B),
        new VmSearchBegan(Mail, true), new VmSearched(Mail, B, I(1), 7), new VmSearchEnded(Mail), new VmAdopted(Mail, B, I(1), E(9), 7),
        new ObservationBegan("operator"), new ProtectionBegan("operator"), new ProtectionEnded("operator"), new HostGaveBack(A, [Mail], []),
        Observed.Runs(A, Mail), new WouldRequestFence(A, I(1), B), new WouldWithdrawFence(E(1), A, A, false),
        new OutageBegan(A, Sec(2), ""), new OutageEnded(A, false, Sec(3), Sec(3)), new SilenceObserved(A, B, Sec(3), false),
        new WouldPowerOff(A, new(Sec(2), Sec(0.3), false, new[] { Mail }.ToImmutableSortedDictionary(vm => vm, _ => B))),
        new VmDisksKept(Mail, new(["a", "b"])), new VmDisksConfigured(Mail, new(["a"])), new VmDisksUnsettled(Mail, "a block copy is running"),
        new VmDisksChanged(Mail, E(1), "@b", new(["b"]), new("digest", new(["a"])), [new("a", Mail, true)]),
        new VmSnapshotsRecorded(Mail, "records"), new VmPinned(Mail, new(A, "scsi0 is on local-zfs")),
        new VmOperationBegan(Mail, A, I(1), Backup) { Migration = new(B, I(1)) { IsOurs = true, Offer = "offer" } },
        new VmStartGranted(Mail, A, Backup), new VmProcessAdopted(Mail, E(1), 7), new VmExited(Mail, E(1), true), new VmHibernated(Mail, A),
        new VmRelocated(Mail, B), new VmOperationOverridden(Mail, "operator"), new VmOperationEnded(Mail, A),
        new VmMovePlanned(Mail, MoveMode.Live, "operator"), new VmMoveFailed(Mail, "cancelled"), new VmHandedOver(Mail, B, I(1), E(9), 7),
        new VmMigrationAdvanced(Mail, B, RunOf(B), MigrationPhase.Ready) { Endpoint = "endpoint" },
        new VmMigrationFailed(Mail, "it uses a host device", true), new VmMigrationEnded(Mail),
        new VmOrderTimedOut(Mail), new VmOrderRestored(Mail), new VmGroupMoveBegan(Mail, A), new VmGroupMoveEnded(Mail),
        new VmFailbackBegan(Mail), new VmFailbackEnded(Mail), new VmKeptOnHost(Mail, B),
        new InventoryChanged(A, I(1), [new("libvirt", "web", "web") { IsRunning = true, Disks = new(["a"]) }], ["libvirt/old"]),
        new VmOriginFound(Mail, new(A, "Mail", true)), new VmGivenBack(Mail, A) { IsReleased = true }, new VmDefinedAgain(Mail, A),
        new VmLeftCluster(Mail, "was migrated"), new VmReturned(Mail), new VmIdentified(Mail, new("uuid", "digest")),
        new CheckpointTaken(), new ClusterRecovered(A, "operator"), new ReplicaChosen(Mail),
        new VmRestoredFromBackup(Mail, true, new(A, "mail", true)),
        new HostForgotten(B), new FenceReasonChanged(E(5), A, "operator"),
        new VmDestroyed(Mail, "gone"), new HostsNotJoined([B]), new FenceStalled(E(5), A), new VmLeftHost(Mail, A, LeaveCause.GuestFailed),
        new VmMoveNeedsRestart(Mail, "it uses a host device"),
        new GuestChecksPaused(Mail, Sec(60), "ann"), new FenceProgressed(A, 7), new HostIsolated(A, 2), new HostReconnected(A),
        new VmStorageRecorded(Mail, new(A, [new("/dev/vms/mail", "LVM-1", true)], new(["r0"]))),
        new VmClientsRecorded(Mail, [new("nfs", "192.0.2.14:2049", "Linux NFSv4.2 applejack") { IsOfAnyBoot = true }]),
        new VmDelayRecorded(Mail, A, new(TimeSpan.FromSeconds(92), "the lease", "the remedy")),
        new ReplicaRecorded("r0", A, PeerCopy.Current),
        new VmCopiesReported(Mail, B, new(I(1), new(["LVM-1"]), [new("/dev/md0", "has no ID", null)], [new("r0", false, "Diskless")])),
        new VmReplicationBegan(Mail, A, DateTimeOffset.UnixEpoch), new VmReplicationEnded(Mail), new VmTakeoverDropped(Mail),
        new VmSourceEnded(Mail, new(I(1), false, DateTimeOffset.UnixEpoch) { AcceptedOn = B }), new VmSourceMoved(Mail, B),
        new VmSourceChanged(Mail, B, DateTimeOffset.UnixEpoch, new("run", DateTimeOffset.UnixEpoch), Sec(9)),
        new VmReplicaReported(Mail, B, new(I(1), ReplicaUse.Move, "too old", null), [new("20270114-120000", new(["pool/kept"]), 7)]),
        new ReplicationStepBegan(Mail, B, RunOf(B), new(ReplicationAction.TakeOver) { Peer = A, RollsBackFrom = DateTimeOffset.MaxValue }),
        new VmReplicaCompleted(Mail, new(B, I(1), new("run", DateTimeOffset.UnixEpoch))), new VmCopyOutdated(Mail, A, "1", ["101-0"]),
        new UnsentWritesBounded(Mail, A, "1"), new SenderClockMeasured(Mail, B, new(A, Sec(30))),
        new VmVolumesVouched(
            Mail, new(DateTimeOffset.UnixEpoch, [new("pool/a", 7, ["11"], new[] { A }.ToImmutableSortedDictionary(h => h, _ => "1"))])),
        new UnsentWritesNoted(new("proxmox", "101", new[] { A }.ToImmutableSortedDictionary(host => host, _ => "1"))),
        new VmMemoryOutdated(Mail), new UnusedDisksRecorded([new(A, [], DiskSet.Empty)]), new VmLeftUnsettled(Mail, "a block copy"),
        new ReplicationStepEnded(Mail, B, "too old"), new KeptCopyGivenUp(Mail, A, "20270114-120000", "ann"),
        new HostSilencesRecorded(A, TimeSpan.FromMilliseconds(500), 1),
        new SigningBegan("key"), new EntryRejected(), new ProofReported(E(5), A, AProof), new RotationRequested("ann", [W]),
        new RotationBegan(A, "next", [A, B]), new RotationStepDone(A, RotationStep.Use), new SecretChanged("ims-password", A, [B]),
        new SecretReceived(B, 7), new DashboardUserSet("ann", new("ann", DashboardRole.Operator, "hash")),
        new JournalRestored("operator"), new HostReported(A, I(1), [new ReportedVm(Mail, E(3), 7)]),
    }.ToImmutableDictionary(e => e.GetType().Name);

    public static TheoryData<string> Leaves => [.. JournalCodec.EventTypes.Keys];

    [Fact]
    public void The_codec_knows_every_kind_of_event() =>
        Assert.Equal(typeof(Event).Assembly.GetTypes().Count(t => t.IsSubclassOf(typeof(Event)) && !t.IsAbstract), JournalCodec.EventTypes.Count);

    [Theory]
    [MemberData(nameof(Leaves))]
    public void Every_event_has_a_sample_that_evolves_round_trips_and_prints(string name)
    {
        Assert.True(Samples.TryGetValue(name, out var sample), $"{name} has no sample: add one to {nameof(JournalLeaves)}");
        var open = Case.TheSite().And(Asks(A, B), Switches(A, B)).State;
        foreach (var state in new[] { ClusterState.Empty, Case.TheSite().State, open, Observed.Site().State })
        {
            var after = state.Evolve([sample], state.Index + 1);
            Assert.Equal(state.Index + 1, after.Index);
            Assert.Equal(JournalCodec.Hash(after), JournalCodec.Hash(state.Evolve([sample], state.Index + 1)));
        }
        var entry = new JournalLine().Entry(B, sample);
        var bytes = JournalCodec.Encode(entry);
        var back = JournalCodec.Decode(bytes);
        Assert.Equal(sample.GetType(), Assert.Single(back.Events).GetType());
        Assert.Equal(bytes, JournalCodec.Encode(back));
        Assert.Equal(JournalCodec.Hash(ClusterState.Empty.Evolve(entry)), JournalCodec.Hash(ClusterState.Empty.Evolve(back)));
        Assert.Contains($"\"event\":\"{name}\"", JournalCodec.Print(sample), StringComparison.Ordinal);
    }

    /// <summary>ReplayTests go on from such states; here it stands what reads them, and what refuses.</summary>
    [Fact]
    public void A_state_is_read_back_and_anything_else_is_refused()
    {
        var state = Case.TheSite().And(Asks(A, B), Switches(A, B)).State;
        var back = JournalCodec.DecodeState(JournalCodec.Encode(state));
        Assert.Equal(JournalCodec.Hash(state), JournalCodec.Hash(back));
        foreach (var text in new[] { "null", "{", "{\"more\":1}", "{\"hosts\":{\"\":7}}" })
            Assert.Throws<UnknownEntryException>(() => JournalCodec.DecodeState(System.Text.Encoding.UTF8.GetBytes(text)));
    }

    [Fact]
    public void Answers_of_an_older_epoch_change_nothing()
    {
        var s = Case.TheSite().And(new VmReleased(Mail, E(1), false)).Runs(Mail, B, 5).State;
        Event[] late = [new VmStarting(Mail, E(1), I(1), RunOf(A)), new VmStopping(Mail, E(1), RunOf(A), ""), new VmActive(Mail, E(1), 1), new VmFailed(Mail, E(1), ""), new VmSteady(Mail, E(1)), new VmReleased(Mail, E(1), true)];
        foreach (var e in late) Assert.Equal(s.Vm(Mail), e.Apply(s, s.Index + 1).Vm(Mail));
    }

    [Fact]
    public void Answers_to_an_older_request_change_nothing()
    {
        var s = Case.TheSite().And(Asks(A, B, 7), Switches(A, B, 7)).State;
        Event[] late = [Switches(A, W), new FenceLevelFailed(E(5), A, 0, ""), new FenceWithdrawn(E(5), A, A), new FenceDisputed(E(5), A), new FenceChallenged(E(5), A), Fenced(A), Asks(A, W, 8)];
        foreach (var e in late) Assert.Equal(s.Host(A), e.Apply(s, s.Index + 1).Host(A));
    }

    [Theory]
    [InlineData("{}")]
    [InlineData("not an entry")]
    [InlineData("null")]
    public void Data_that_is_no_entry_is_refused_as_unknown(string text) =>
        Assert.Throws<UnknownEntryException>(() => JournalCodec.Decode(System.Text.Encoding.UTF8.GetBytes(text)));

    [Fact]
    public void A_head_is_written_and_read_alike()
    {
        var head = new JournalHead(2, 17, "abc");
        Assert.Equal(head, JournalHead.Parse(head.ToString()));
        Assert.Throws<FormatException>(() => JournalHead.Parse("17:abc"));
    }
}

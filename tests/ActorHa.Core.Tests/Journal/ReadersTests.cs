using System.Collections.Immutable;
using System.Text;
using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>Members of two versions: nothing is recorded that one of them could not read. Played with events of the future.</summary>
public sealed class ReadersTests
{
    private static readonly AgentRun Old = new("3f2a9c81d0b4");

    [Since("7.1.0")]
    private sealed record VmSang(VmName Vm) : Event
    {
        public override ClusterState Apply(ClusterState s, long index) => s;
    }

    private sealed record VmSpoke(VmName Vm, [property: Since("7.1.0")] TimeSpan? For = null) : Event
    {
        [Since("7.2.0")]
        public TimeSpan Pause { get; init; } = Sec(45);

        [Since("7.2.0")]
        public ImmutableArray<string> Lines { get; init; } = [];

        [Since("7.3.0", Word = "loud")]
        public string Tone { get; init; } = "calm";

        public Mood Mood { get; init; }

        public ImmutableSortedDictionary<VmName, Answer> Answers { get; init; } = ImmutableSortedDictionary<VmName, Answer>.Empty;

        [Since("7.3.0", Word = "echo")]
        public ImmutableSortedDictionary<string, string> Options { get; init; } = ImmutableSortedDictionary<string, string>.Empty;

        public override ClusterState Apply(ClusterState s, long index) => s;
    }

    private sealed record Answer(string Text, [property: Since("7.4.0")] bool Rude = false);

    private enum Mood
    {
        Well,

        [Since("7.3.0")]
        VeryWell,
    }

    /// <summary>The site, with one member's newest start by another version; null = it has never started.</summary>
    private static Case With(MemberName member, AgentRun? run)
    {
        var c = Case.TheSite();
        return run is { } r ? c.And(new AgentStarted(member, r, "")) : c.With(s => s with { Agents = s.Agents.Remove(member) });
    }

    private static string[] Found(Event e) => [.. SchemaAdditions.In(e).Select(w => $"{w.Name} {w.Since}")];

    [Fact]
    public void An_addition_is_found_anywhere_in_an_event()
    {
        Assert.Empty(Found(new VmFailed(Mail, E(1), "killed")));
        var nothing = ImmutableArray.Create(Array.Empty<string>());
        Assert.Empty(Found(new VmSpoke(Mail) { Pause = Sec(45), Lines = nothing, Answers = Says(new("yes")) }));
        Assert.Equal(["VmSang 7.1.0"], Found(new VmSang(Mail)));
        Assert.Equal(["VmSpoke.for 7.1.0", "VmSpoke.pause 7.2.0"], Found(new VmSpoke(Mail, Sec(1)) { Pause = Sec(1) }).Order());
        Assert.Equal(["VmSpoke.lines 7.2.0"], Found(new VmSpoke(Mail) { Lines = ["la"] }));
        Assert.Equal(["VmSpoke.tone = loud 7.3.0"], Found(new VmSpoke(Mail) { Tone = "loud" }));
        Assert.Equal(["VmSpoke.mood = very-well 7.3.0"], Found(new VmSpoke(Mail) { Mood = Mood.VeryWell }));
        var options = ImmutableSortedDictionary<string, string>.Empty.Add("echo", "yes").Add("hall", "no");
        Assert.Equal(["VmSpoke.echo 7.3.0"], Found(new VmSpoke(Mail) { Options = options }));
        Assert.Equal(["VmSpoke.answers.mail.rude 7.4.0"], Found(new VmSpoke(Mail) { Answers = Says(new("no", true)) }));

        static ImmutableSortedDictionary<VmName, Answer> Says(Answer answer) =>
            ImmutableSortedDictionary<VmName, Answer>.Empty.Add(Mail, answer);
    }

    /// <summary>A journal may hold an entry that lacks a field, and applying it must not throw.</summary>
    [Fact]
    public void A_list_that_is_missing_holds_nothing_new() => Assert.Empty(SchemaAdditions.In(new HostReported(A, I(1), default)));

    [Fact]
    public void A_new_field_of_the_state_is_not_written_while_it_has_its_default()
    {
        var state = Case.TheSite().State;
        Assert.DoesNotContain("needs", Encoding.UTF8.GetString(JournalCodec.Encode(state)), StringComparison.Ordinal);
        var later = state with { Needs = new(7, 1, 0) };
        Assert.NotEqual(JournalCodec.Hash(state), JournalCodec.Hash(later));
        Assert.Equal(later.Needs, JournalCodec.DecodeState(JournalCodec.Encode(later)).Needs);
    }

    [Fact]
    public void A_run_names_the_version_of_its_agent()
    {
        Assert.Equal(new Version(1, 12, 3), AgentRun.Of(new Version(1, 12, 3), "3f2a9c81d0b4").Version);
        AgentRun[] before = [Old, new("run1"), new("1-2"), default];
        Assert.All(before, run => Assert.Equal(new Version(0, 1, 0), run.Version));
    }

    [Fact]
    public void Nothing_new_is_recorded_before_every_member_reads_it()
    {
        var sang = SchemaAdditions.In(new VmSang(Mail));
        AgentRun later = AgentRun.Of(new Version(7, 1, 0), "x"), before = AgentRun.Of(new Version(7, 0, 9), "x");
        Case Site(AgentRun a, AgentRun b, AgentRun w) =>
            Case.TheSite().And(new AgentStarted(A, a, ""), new AgentStarted(B, b, ""), new AgentStarted(W, w, ""));

        Assert.Null(Readers.WhyNot(Site(later, later, later).State, sang));
        Assert.Equal("VmSang needs version 7.1.0 on every member, and witness runs 7.0.9: start each in that version first",
            Readers.WhyNot(Site(later, later, before).State, sang));
        Assert.Null(Readers.WhyNot(Site(later, later, before).State, SchemaAdditions.In(new VmSpoke(Mail))));
        Assert.Contains("applejack runs 0.1.0, witness runs 7.0.9", Readers.WhyNot(Site(Old, later, before).State, sang));
        // A downgrade counts like a member that was never upgraded.
        Assert.NotNull(Readers.WhyNot(Site(later, later, later).And(new AgentStarted(W, Old, "")).State, sang));
    }

    [Fact]
    public void What_this_release_adds_waits_for_a_member_of_the_previous_one()
    {
        var c = Case.TheSite().And(Starts(W, Readers.Previous));
        Assert.False(c.State.AllRunThisRelease());
        Assert.Equal(
            $"cluster.choir needs version {Readers.Today} on every member, and witness runs {Readers.Previous}: "
            + "start each in that version first",
            Readers.WhyNot(c.State, [new("cluster.choir", Readers.Today)]));

        c.And(Starts(W, Readers.Today));
        Assert.True(c.State.AllRunThisRelease());
        Assert.Null(Readers.WhyNot(c.State, [new("cluster.choir", Readers.Today)]));
    }

    [Fact]
    public void A_member_that_has_never_joined_holds_nothing_back()
    {
        Assert.True(With(W, null).State.AllRunThisRelease());
        Assert.Null(Readers.WhyNot(With(W, null).State, [new("cluster.choir", Readers.Today)]));
    }

    [Fact]
    public void A_member_that_was_removed_holds_nothing_back() =>
        Assert.True(With(A, Old).And(Configures(site => site.Hosts.Remove(A), 2)).State.AllRunThisRelease());

    [Fact]
    public void What_the_previous_release_reads_waits_for_nobody() =>
        Assert.Null(Readers.WhyNot(With(W, Old).State, [new("cluster.choir", Readers.Previous)]));

    /// <summary>Else no new site could begin with a new key: agents start when there is a configuration.</summary>
    [Fact]
    public void The_first_configuration_may_hold_what_is_new() =>
        Assert.Null(Readers.WhyNot(ClusterState.Empty, [new("cluster.choir", new(7, 1, 0))]));

    /// <summary>A member that could not read it is read-only already; a host that is added later changes nothing.</summary>
    [Fact]
    public void Once_the_journal_contains_something_new_more_of_it_may_follow()
    {
        var c = With(W, null).And(new VmSang(Mail)).And(new VmSteady(Mail, E(1)));
        Assert.Equal(new Version(7, 1, 0), c.State.Needs);
        Assert.Null(Readers.WhyNot(c.State, SchemaAdditions.In(new VmSang(Mail))));
        Assert.NotNull(Readers.WhyNot(c.State, SchemaAdditions.In(new VmSpoke(Mail) { Tone = "loud" })));
        Assert.Equal("sung; no member can go back to a version before 7.1.0 from here on",
            Readers.Because("sung", Case.TheSite().State, c.State, oldest: new(7, 0, 0)));
        Assert.Equal("sung", Readers.Because("sung", Case.TheSite().State, c.State, oldest: new(7, 1, 0)));
        Assert.Equal("sung", Readers.Because("sung", c.State, c.State, oldest: new(7, 0, 0)));
    }

    [Fact]
    public void A_rule_that_would_record_something_new_waits_and_blocks_no_other()
    {
        var c = Case.TheSite().And(Starts(A, Readers.Previous));
        var findings = ClusterDecider.Decide(c.State, c.View,
        [
            ((_, _, _) => Decision.Record("sing", "mail sings", new VmSang(Mail)), Modes.All),
            ((s, _, _) => s.AllRunThisRelease()
                ? Decision.Record("speak", "in the new way", new VmSpoke(Mail, Sec(1)))
                : Decision.Record("speak", "in the old way", new VmSpoke(Mail)), Modes.All),
        ]);
        Assert.Equal("in the old way", findings.Next?.Because);
        Assert.StartsWith($"rule \"sing\" waits: VmSang needs version 7.1.0 on every member, and applejack runs {Readers.Previous}",
            Assert.Single(findings.Refusals).Because);
    }

    [Fact]
    public void A_configuration_with_a_new_key_is_refused_with_the_member_that_does_not_read_it()
    {
        var config = World.Site.Config(b => b.Policies = b.Policies with { MaxFences = 9 });
        var apply = new ApplyConfig("text 2", "sha2", config, 1, "operator") { NewKeys = [new("cluster.choir", Readers.Today)] };
        var mixed = Case.TheSite().And(Starts(W, Readers.Previous));
        mixed.Commands(apply).ThenNothing($"cluster.choir needs version {Readers.Today} on every member, and witness runs");
        mixed.Commands(apply with { NewKeys = [] }).ThenRecords<ConfigurationApplied>();
        Case.TheSite().Commands(apply).ThenRecords<ConfigurationApplied>();
        // Whoever is missing for good, or was misspelt and never came, must not keep the configuration from being mended.
        mixed.Commands(apply with { Config = config with { Witnesses = [new("pinkiepie")] } }).ThenRecords<ConfigurationApplied>();
        With(W, null).Commands(apply).ThenRecords<ConfigurationApplied>();
    }

    [Fact]
    public void A_member_that_meets_an_entry_of_a_newer_version_names_the_member_that_runs_it()
    {
        var bench = EngineBench.Loaded(W, new AgentStarted(B, AgentRun.Of(new Version(7, 1, 0), "x"), "7.1.0"));
        var text = Encoding.UTF8.GetString(JournalCodec.Encode(bench.Journal.Entry(B, new VmSteady(Mail, E(1)))));
        var later = Encoding.UTF8.GetBytes(text.Replace("VmSteady", "VmSang", StringComparison.Ordinal));
        bench.Hear(new TailRead(bench.Journal.Head with { Index = 3 }, [new RawEntry(3, later)]));
        Assert.EndsWith($"; rainbowdash runs version 7.1.0, witness runs {Readers.Today}: upgrade it", bench.Mind.ReadOnly);
    }

    [Fact]
    public void An_entry_of_a_newer_version_before_any_agents_start_makes_a_member_read_only()
    {
        var bench = EngineBench.Loaded(W);
        var entry = bench.Journal.Entry(B, new VmSteady(Mail, E(1)));
        var text = Encoding.UTF8.GetString(JournalCodec.Encode(entry));
        var later = Encoding.UTF8.GetBytes(text.Replace("VmSteady", "VmSang", StringComparison.Ordinal));
        Assert.Empty(bench.Mind.State.Agents);

        bench.Hear(new TailRead(bench.Journal.Head with { Index = entry.Index }, [new RawEntry(entry.Index, later)]));

        Assert.Contains("VmSang", bench.Mind.ReadOnly);
    }
}

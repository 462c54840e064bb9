using static ActorHa.Core.Tests.Cast;

namespace ActorHa.Core.Tests;

/// <summary>Text of guests, devices and people: it is read, never obeyed, and has an end.</summary>
public sealed class PlainTextTests
{
    [Theory]
    [InlineData("power LED 0", "power LED 0")]
    [InlineData("a\u001b[31mred\u0007", "a [31mred ")]
    [InlineData("two\r\nlines\tand\u2028more", "two  lines and more")]
    [InlineData("\u202etxt.exe\u2066\ufeff", " txt.exe  ")]
    [InlineData("whole \ud83d\ude00, hidden \udb40\udc41", "whole \ud83d\ude00, hidden   ")]
    [InlineData("می\u200cخواهم", "می\u200cخواهم")]
    [InlineData(null, "")]
    public void Control_characters_become_blanks(string? text, string plain) => Assert.Equal(plain, PlainText.Of(text));

    [Fact]
    public void Text_that_is_too_long_is_cut_and_says_so()
    {
        Assert.Equal("abc", PlainText.Short("abc", 3));
        Assert.Equal("ab…", PlainText.Short("abc", 2));
        Assert.Equal("a…", PlainText.Short("a\ud83d\ude00b", 2));
        Assert.Equal("half   a face", PlainText.Of("half \ud83d a face"));
        var well = "as it is";
        Assert.Same(well, PlainText.Short(well));
    }

    /// <summary>QEMU wrote a line of a megabyte: that VM stayed "starting" for ever, and no other VM of its host was taken.</summary>
    [Fact]
    public void Whatever_a_program_writes_its_vm_fails_and_the_others_go_on()
    {
        var endless = string.Concat(Enumerable.Repeat("E\u001b", 600_000));
        var bench = EngineBench
            .Loaded(B, Joins(B), Admits(B), new VmAssigned(Mail, B, I(1), E(1)), new VmAssigned(Lists, B, I(1), E(2)))
            .Commits();
        var all = new List<Event>();
        Records();
        Says(Mail, VmCondition.Absent);
        var order = bench.Journal.Head.Index;
        Assert.Contains(all, e => e is VmStarting s && s.Vm == Mail);
        Says(Mail, VmCondition.StartFailed, order, endless);
        Assert.InRange(Assert.Single(all.OfType<VmFailed>()).Reason.Length, 1, PlainText.Most + 1);
        Says(Lists, VmCondition.Absent);
        Assert.Contains(all, e => e is VmStarting s && s.Vm == Lists);

        void Says(VmName vm, VmCondition condition, long order = 0, string detail = "")
        {
            bench.Hear(new VmStatusReported(vm, new VmObservation(condition, order > 0 ? E(1) : null, order, 0, detail, bench.Now)), 0.2);
            Records();
        }

        void Records()
        {
            while (bench.Sent is { } sent)
            {
                Assert.InRange(sent.Bytes.Length, 1, 4000);
                all.AddRange(EngineBench.Entry(sent).Events);
                bench.Commits(sent);
            }
        }
    }

    [Fact]
    public void All_external_text_is_sanitised()
    {
        const string raw = "a\u001bb";
        var bench = EngineBench.AtRest();
        bench.Hear(new HostHealthReported(true, raw)).Hear(new WatchdogReported(new WatchdogReport(WatchdogCondition.Live, Sec(1), raw)));
        bench.Hear(new ProtectionReported(A, new Protection(false, false, "", raw, bench.Now)));
        bench.Hear(new PeerVerdictReported(A, Hears(Verdict.Alive, bench.Now) with { Evidence = raw }));
        bench.Hear(new FenceProgressReported(A, new FencerReport(1, 0, FencerOutcome.Proven, 1, true, new Proof("device", [raw]), raw)));
        var view = bench.Mind.View;
        string[] heard =
        [
            view.WhyUnwell,
            view.Watchdog.Detail,
            view.Protections[A].Detail,
            view.Peers[A].Evidence,
            view.Fencers[A].Detail,
            view.Fencers[A].Proof!.Says[0],
        ];
        Assert.All(heard, text => Assert.Equal("a b", text));
        bench.Hear(new CommandReceived(1, new WantVm(Mail, false, raw)));
        Assert.Equal("a b wants mail stopped", EngineBench.Entry(bench.Sent!).Because);
    }

    /// <summary>What a host says of itself when it joins nobody cuts: it is read on the machine.</summary>
    [Fact]
    public void A_rule_whose_entry_is_too_large_says_so_and_the_later_ones_still_run()
    {
        var joins = Case.TheSite().And(new FencingDisarmed(B, "")).As(A, life: 2).Later(1)
            .Sees(v => v with { CanSleep = new string('x', 1 << 20) });
        var proven = new Protection(true, false, Arming.Fingerprint(joins.State, B), "its own", joins.View.Now);
        joins.Sees(v => v with { Protections = v.Protections.Add(B, proven) }).Decides()
            .ThenRecords<FencingArmed>(e => e.Host == B).ThenSays("rule \"join\" makes an entry of 1179", alarm: true);
    }
}

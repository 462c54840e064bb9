using ActorHa.Core;
using ActorHa.Hocon;
using ActorHa.Ports.Api;
using VmState = ActorHa.Ports.Api.VmState;
using Spectre.Console;

namespace ActorHa.Cli.Views;

/// <summary>The status page: what needs a person first, then members, then VMs. Made for 80 columns without colour.</summary>
internal static class StatusView
{
    internal static readonly Style Good = new(Color.Green);
    internal static readonly Style Bad = new(Color.Red, decoration: Decoration.Bold);
    internal static readonly Style Odd = new(Color.Yellow);
    private static readonly Style Head = new(decoration: Decoration.Bold);

    public static void Print(Terminal terminal, StatusDto status, StatusHeadline? headline)
    {
        var canvas = terminal.Canvas();
        var now = terminal.Clock.GetUtcNow();
        if (status.Starting)
        {
            Line(canvas, $"STARTING: {status.WhyUnhealthy()}", Odd);
            return;
        }
        var alarms = status.Alarms.Concat(status.Site?.Alarms ?? []).ToLookup(alarm => status.Situation?.Explains(alarm) == true);
        if (headline is not null) Headline(canvas, headline, folded: [.. alarms[true].Select(alarm => alarm.Name).Distinct()]);
        if (status.GivingBack is [_, ..] hosts) Line(canvas, $"still giving VMs back: {string.Join(", ", hosts)}", Odd);
        Line(canvas, $"{status.Cluster}, seen by {status.Member} ({status.Role}): configuration {status.ConfigNumber}", Head);
        Quorums(canvas, status);
        if (status.Situation is not null || !status.Quorate) Modes(canvas, status, now);
        foreach (var member in status.Members.Where(m => m.Role == "host" && m.Protection is not { Ready: true }))
            Line(canvas, $"{ProtectionView.Headline(member)}: {member.Protection?.Detail ?? "fencing was never checked"}", Bad);
        foreach (var procedure in UnfinishedProcedures.Of(status.Site))
            Line(canvas, $"{procedure.Subject}: {procedure.Problem} ({procedure.Fix})", Odd);
        if (UnprotectedGuests.Of(status.Members) is [_, ..] guests)
            Line(canvas, $"UNMANAGED GUESTS: {UnprotectedGuests.List(guests)} (see actorha vm list)", Odd);
        foreach (var alarm in alarms[false])
            Line(canvas, $"ALARM {alarm.Name}{(alarm.Since is { } since ? $" for {ShortDuration.Of(now - since)}" : "")}: {alarm.Because}",
                Bad);
        Members(canvas, status, now);
        if (status.Site is { } site) MemberReportsView.Print(canvas, site, status, now);
        Vms(canvas, status, now);
        NotDone(canvas, status);
        RunbookHint(canvas, [.. status.Alarms.Concat(status.Site?.Alarms ?? []).Select(a => a.Name).Distinct()]);
    }

    private static void Headline(IAnsiConsole canvas, StatusHeadline headline, IReadOnlyList<string> folded)
    {
        var style = headline.Tone switch
        {
            HeadlineTone.Good => Good,
            HeadlineTone.Warning => Odd,
            _ => Bad,
        };
        Line(canvas, $"{headline.Question} {headline.Word}.".TrimStart(), style);
        foreach (var sentence in headline.Gaps.Prepend(headline.Sentence)) Line(canvas, sentence, Style.Plain);
        if (headline.Command is { } command) Line(canvas, $"  {command}", Head);
        if (folded.Count > 0)
            Line(canvas, $"This explains the alarm{(folded.Count > 1 ? "s" : "")} {string.Join(", ", folded)}.", Style.Plain);
        canvas.WriteLine();
    }

    private static void Quorums(IAnsiConsole canvas, StatusDto status)
    {
        if (status.Quorate) Line(canvas, $"quorum: yes, {status.QuorateDetail}", Good);
        else Line(canvas, $"NO QUORUM: {status.QuorateDetail}", Bad);
        if (ProxmoxQuorumText.Summary(status.Members) is not { } summary) return;
        var isWell = status.Members.All(member => member.ProxmoxQuorum is null or ProxmoxQuorumText.Yes);
        Line(canvas, $"Proxmox VE's quorum: {summary}", isWell ? Good : Bad);
    }

    /// <summary>For a headline that is about something else.</summary>
    private static void Modes(IAnsiConsole canvas, StatusDto status, DateTimeOffset now)
    {
        if (status.Observing) Line(canvas, "OBSERVE MODE: nothing is started, stopped or fenced until actorha protect", Odd);
        if (!status.Maintenance.On) return;
        var end = status.Maintenance.Until is { } until ? $"for {ShortDuration.Of(until - now)} more" : "until an operator ends it";
        Line(canvas, $"MAINTENANCE: nothing is started, stopped or fenced, {end}", Odd);
    }

    private static void NotDone(IAnsiConsole canvas, StatusDto status)
    {
        if (status.Refusals.Count == 0) return;
        canvas.WriteLine();
        Line(canvas, "BLOCKED ACTIONS", Head);
        foreach (var refusal in status.Refusals) Line(canvas, $"{refusal.Subject}: {refusal.Because}", Style.Plain);
    }

    /// <summary>Prints the command that shows the runbook. It comes last, so that it is next to the prompt.</summary>
    private static void RunbookHint(IAnsiConsole canvas, IReadOnlyList<string> alarms)
    {
        if (alarms.Count == 0) return;
        canvas.WriteLine();
        Line(canvas, $"actorha alarm {(alarms.Count == 1 ? alarms[0] : "NAME")}: shows the cause and how to fix it", Head);
    }

    private static void Members(IAnsiConsole canvas, StatusDto status, DateTimeOffset now)
    {
        var table = NewTable("MEMBER", "ROLE", "STATE", "HEARD", "TAKES VMS", "MEMORY", "FENCING");
        foreach (var m in status.Members)
            table.AddRow(
                Cell(m.Name),
                Cell(m.Role),
                Cell(MemberStatusText.StateOf(m.Verdict), ColourOf(m.Verdict)),
                Cell(m.Name == status.Member ? "itself" : LastHeard(m)),
                TakesVms(m),
                Cell(m.Role == "host" ? $"{Memory(m.MemoryUsedMb)}/{Memory(m.MemoryTotalMb)}" : "-"),
                Fencing(m));
        canvas.WriteLine();
        canvas.Write(table);
        foreach (var link in (status.Links ?? []).GroupBy(path => path.Link))
        {
            var peers = link.Select(to => $"{to.Peer} {(to.Up ? "up" : "DOWN")}{(to.InUse && link.Key != "main" ? " (in use)" : "")}");
            Line(canvas, $"link {link.Key}: {string.Join(", ", peers)}", link.All(path => path.Up) ? Style.Plain : Odd);
        }
        // A silent member's configuration number may be outdated.
        foreach (var m in status.Members.Where(m => m.Verdict is "alive" or "degraded"))
            if (m.ConfigNumber is { } number && number != status.ConfigNumber) Line(canvas, $"{m.Name} has configuration {number}", Odd);
        foreach (var m in status.Members)
            if (m.FenceRequest is { } request) Line(canvas, $"{m.Name}: {request.Detail}{Age(request, now)}", Bad);
        foreach (var m in status.Members.Where(m => m.Standby is not null))
        {
            var left = status.Vms.Where(v => v.Host == m.Name).Select(v => v.Name).ToList();
            Line(canvas, $"{m.Name} is in standby, set by {m.Standby}: "
                + $"{(left.Count > 0 ? $"still there: {string.Join(", ", left)}" : "no VM is left there")}", Odd);
        }
        foreach (var m in status.Members.Where(m => m.Fences > 0))
            Line(canvas, $"{m.Name} was fenced {m.Fences} time{(m.Fences == 1 ? "" : "s")} recently", Odd);
    }

    private static string Age(FenceRequestDto request, DateTimeOffset now) =>
        request.Since is { } since ? $" (fencing requested {ShortDuration.Of(now - since)} ago)" : "";

    private static Style ColourOf(string verdict) => verdict switch
    {
        "alive" => Good,
        "degraded" or "unknown" => Odd,
        _ => Bad,
    };

    private static string LastHeard(MemberDto m) =>
        m.BeatAgeMs is { } age ? $"{ShortDuration.Of(TimeSpan.FromMilliseconds(age))} ago" : "never";

    private static Text TakesVms(MemberDto m)
    {
        if (m.Role != "host") return Cell("-");
        if (MemberStatusText.WhyNoVms(m) is { } why) return Cell($"no, {why}", m.Off || m.Closed ? Bad : Odd);
        // A host that had no VM is not fenced when it fails, so the journal records nothing against it.
        return m.Verdict == "alive" ? Cell("yes") : Cell("when online", Odd);
    }

    private static Text Fencing(MemberDto m)
    {
        if (m.Role != "host") return Cell("-");
        return m.Protection is { Ready: true } ? Cell(MemberStatusText.ReadinessOf(m), Good) : Cell("NOT READY", Bad);
    }

    private static void Vms(IAnsiConsole canvas, StatusDto status, DateTimeOffset now)
    {
        canvas.WriteLine();
        if (status.Vms.Count == 0)
        {
            Line(canvas, "no virtual machines", Style.Plain);
            return;
        }
        var table = NewTable("VM", "STATE", "HOST", "FOR", "MEMORY", "PRIORITY", "REASON");
        foreach (var v in status.Vms)
            table.AddRow(
                Cell(v.Name),
                Cell(v.StateName, v switch
                {
                    { Condition: GuestCondition.NeedsPerson } => Bad,
                    { Condition: GuestCondition.Stopped } => Style.Plain,
                    { IsDown: true } or { Paused: true } or { Guest.Answers: false } => Odd,
                    _ => Good,
                }),
                Cell(v.Host ?? "-"),
                Cell(v.Since is { } since ? ShortDuration.Of(now - since) : "-"),
                Cell(Memory(v.MemoryMb)),
                Cell($"{v.Priority}"),
                Wrapping(Why(v)));
        canvas.Write(table);
    }

    private static string Why(VmDto v)
    {
        string[] parts = [v.Wanted || v.State == VmState.Stopped ? "" : "stop requested", v.Failover ? "" : "no failover", v.Outlook];
        return string.Join("; ", parts.Where(p => p.Length > 0));
    }

    private static string Memory(long mebibytes) => mebibytes == 0 ? "0" : Units.PrintMebibytes(mebibytes);

    // No frames: they cost columns, and a pipe wants lines. Names, addresses and a member's state stay whole; the rest wraps.
    internal static Table NewTable(params string[] heads)
    {
        var table = new Table().NoBorder();
        foreach (var head in heads)
            table.AddColumn(new TableColumn(new Text(head, Head))
            {
                Padding = new Padding(0, 0, head == heads[^1] ? 0 : 2, 0),
                NoWrap = head == heads[0] || head == "ADDRESS" || (head, heads[0]) is ("STATE", "MEMBER"),
            });
        return table;
    }

    internal static Text Cell(string text, Style? style = null) => new(Terminal.Plain(text), style ?? Style.Plain);

    internal static Text Wrapping(string text) => new(Terminal.Plain(text));

    internal static void Line(IAnsiConsole canvas, string text, Style style)
    {
        canvas.Write(new Text(Terminal.Plain(text), style));
        canvas.WriteLine();
    }
}

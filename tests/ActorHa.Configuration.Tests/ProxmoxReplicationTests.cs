using ActorHa.Configuration.Proxmox;

namespace ActorHa.Configuration.Tests;

/// <summary>Proxmox VE's replication jobs, their states and their schedules.</summary>
public sealed class ProxmoxReplicationTests
{
    private const string Job = "local: 101-0\n\ttarget b\n\tsource a\n";
    private const string States = """{"101":{"local/b":{"fail_count":2,"error":"send of @__replicate_101-0_1700000000__ failed"}}}""";

    [Theory]
    [InlineData("*/15", 15)]
    [InlineData("*/45", 45)]
    [InlineData("10", 60)]
    [InlineData("*/2:00", 120)]
    [InlineData("2,22:30", 20 * 60)]
    [InlineData("mon..fri 7..18:00/15", 60 * 60 + 15)]
    [InlineData("Sat..Tue", 4 * 24 * 60)]
    [InlineData("sunday 01:00 UTC", 7 * 24 * 60)]
    [InlineData("hourly", 60)]
    [InlineData("sat *-1..7 15:00", null)]
    [InlineData("monthly", null)]
    [InlineData("*/0", null)]
    [InlineData("24:00", null)]
    public void A_schedule_has_a_longest_gap(string schedule, int? minutes) =>
        Assert.Equal(minutes, (int?)ProxmoxSchedule.LongestGap(schedule)?.TotalMinutes);

    [Fact]
    public void The_gap_of_random_schedules_is_the_one_that_counting_minutes_finds()
    {
        string[] names = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];
        for (var seed = 0; seed < 50; seed++)
        {
            var random = new Random(seed);
            var (days, hour, minute, step) = (random.GetItems(names, 3), random.Next(12), random.Next(60), random.Next(1, 60));
            var runs = Enumerable.Range(0, 14 * 1440).Where(t => days.Contains(names[t / 1440 % 7]))
                .Where(t => t / 60 % 24 >= hour && t / 60 % 24 <= 2 * hour).Where(t => t % 60 >= minute && (t % 60 - minute) % step == 0);
            var schedule = $"{string.Join(',', days)} {hour}..{2 * hour}:{minute}/{step}";
            var counted = TimeSpan.FromMinutes(runs.Zip(runs.Skip(1), (run, next) => next - run).Max());
            Assert.Equal((schedule, counted), (schedule, ProxmoxSchedule.LongestGap(schedule)));
        }
    }

    [Theory]
    [InlineData(Job, "a", "b")]
    [InlineData(Job, "b", "a")]
    [InlineData(Job, "c", "b")]
    [InlineData(Job + "\tremove_job full\n", "a", null)]
    [InlineData("local: 101-0\n\ttarget b\n", "b", null)]
    public void A_job_leads_away_from_the_node_that_has_its_guest(string text, string home, string? target) =>
        Assert.Equal(target, ProxmoxReplicationJob.Read(text).Single().TargetFrom(home));

    [Theory]
    [InlineData(States, "a", "send of @… failed")]
    [InlineData(States, "b", null)]
    [InlineData("", "a", null)]
    [InlineData("[", "a", "pve-replication-state.json is damaged")]
    public void A_failure_does_not_name_its_run(string states, string home, string? failure) =>
        Assert.Equal(failure, ProxmoxReplicationJob.Read(Job).Single().FailureOn(home, states));

    [Theory]
    [InlineData("warning: cannot send 'tank/a': Broken pipe|cannot receive: out of space", "cannot receive: out of space")]
    [InlineData("full sync 'tank:vm-101-disk-0'|[b] Host key verification failed.", "Host key verification failed.")]
    [InlineData("end replication job with error: command 'ssh' failed", "see /var/log/pve/replicate/101-0 on a")]
    public void A_failed_program_is_explained_by_the_log(string lines, string failure)
    {
        var log = string.Concat(lines.Split('|').Select(line => $"2027-01-14 12:00:04 101-0: {line}\n"));
        var states = """{"101":{"local/b":{"error":"command '/usr/bin/ssh -e none' failed: exit code 255"}}}""";
        Assert.Equal(failure, ProxmoxReplicationJob.Read(Job).Single().FailureOn("a", states, () => log));
    }

    [Theory]
    [InlineData("1700000000", 1700000000L)]
    [InlineData("0", null)]
    [InlineData("1e99", null)]
    public void A_job_knows_its_last_complete_run(string value, long? time)
    {
        var states = """{"101":{"local/b":{"last_sync":TIME}}}""".Replace("TIME", value, StringComparison.Ordinal);
        Assert.Equal(time, ProxmoxReplicationJob.Read(Job).Single().LastRunOn("a", states)?.ToUnixTimeSeconds());
    }

    [Theory]
    [InlineData("__replicate_101-3_1700000000__", 1700000000L)]
    [InlineData("__replicate_1010-0_1700000000__", null)]
    [InlineData("__replicate_101-0_999999999999999__", null)]
    [InlineData("old__replicate_101-0_1700000000__", null)]
    public void A_snapshot_is_named_by_the_start_of_its_run(string name, long? time) =>
        Assert.Equal(time, ProxmoxReplicationJob.SnapshotOf("101", name)?.TakenAt.ToUnixTimeSeconds());

    [Fact]
    public void Damaged_texts_are_read_without_an_exception()
    {
        for (var seed = 0; seed < 500; seed++)
        {
            var random = new Random(seed);
            string Noise() => new(random.GetItems("0199*/.,:-_ \t\n\"\\{}[]u٣\ud800".AsSpan(), random.Next(4)));
            string Damaged(string text) => string.Concat(text.Select(c => random.Next(text.Length) < 2 ? Noise() : $"{c}"));
            Assert.InRange(ProxmoxSchedule.LongestGap(Damaged("mon..fri 7,9..18:0/15"))?.TotalMinutes ?? 1, 1, 7 * 1440);
            Assert.All(ProxmoxReplicationJob.Read(Damaged(Job)), job => Assert.NotEqual("b", job.TargetFrom("b")));
            ProxmoxReplicationJob.Read(Job)[0].FailureOn("a", Damaged(States));
            ProxmoxReplicationJob.SnapshotOf("101", Damaged("__replicate_101-0_1700000000__"));
        }
    }
}

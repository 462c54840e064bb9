using ActorHa.Agent.History;
using ActorHa.Agent.Tests.Os;
using ActorHa.Core;
using ActorHa.TestKit;
using ActorHa.Testing;
using Microsoft.Data.Sqlite;

namespace ActorHa.Agent.Tests.History;

/// <summary>An SQLite archive is complete, and is discarded if it is unusable.</summary>
public sealed class JournalArchiverTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly SqliteHistory _file;

    public JournalArchiverTests() => _file = new SqliteHistory(_folder.Path);

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Each_entry_is_kept_in_its_own_bytes_and_now_and_then_the_state()
    {
        await using var bench = new CopyBench(_file).Start();
        await (await bench.WriteAsync(230)).CopiedAsync();
        await Eventually.True(() => State() is { } s && s == (bench.Head, JournalCodec.Hash(bench.State)), "the state is kept");
        var kept = State();
        await (await bench.WriteAsync(20)).CopiedAsync();
        Assert.Equal(kept, State());
        await (await bench.WriteAsync(30)).CopiedAsync();
        await Eventually.True(() => State() is { } s && s == (bench.Head, JournalCodec.Hash(bench.State)), "the next state is kept");
        if (!OperatingSystem.IsWindows()) Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(_file.Name));
    }

    [NeedsTheory]
    [InlineData("")]
    [InlineData("*")]
    public async Task A_file_that_is_deleted_under_a_running_agent_is_made_again_with_all_entries(string andBeside)
    {
        await using var bench = new CopyBench(_file).Start();
        await (await bench.WriteAsync(60)).CopiedAsync();
        foreach (var file in Directory.GetFiles(_folder.Path, SqliteHistory.FileName + andBeside)) File.Delete(file);
        await bench.WriteAsync(5);
        await Eventually.True(() => File.Exists(_file.Name) && bench.Copy!.Status is { Index: 65, Fault: null }, "it is whole again");
        await bench.CopiedAsync();
        Assert.Equal(65, Count("journal"));
    }

    [Fact]
    public async Task A_failing_archive_is_retried_for_ever()
    {
        var file = Path.Combine(_folder.Path, "no-folder");
        await File.WriteAllTextAsync(file, "");
        var copy = new SqliteHistory(Path.Combine(file, "below"));
        await using var bench = new CopyBench(copy) { RetryMost = TimeSpan.FromMilliseconds(1) }.Start();
        await Eventually.True(() => bench.Copy!.Status.Fault is not null, "it says what is wrong");
        // Some hundred tries: its end tells whether it was still at it.
        await Task.Delay(500);
    }

    [Fact]
    public async Task The_next_agent_goes_on_where_the_one_before_it_ended()
    {
        var first = new CopyBench(_file).Start();
        await (await first.WriteAsync(150)).CopiedAsync();
        await first.DisposeAsync();
        await using var second = new CopyBench(_file);
        second.Goes(first);
        await second.WriteAsync(10);
        await second.Start().CopiedAsync();
        Assert.Equal(160, Count("journal"));
    }

    /// <summary>A lock prevents two agents on one host. Even without it, no entry would be lost or duplicated.</summary>
    [Fact]
    public async Task Two_archivers_on_one_file_store_each_entry_once()
    {
        await using var one = new CopyBench(_file);
        await using var other = new CopyBench(_file);
        await one.WriteAsync(400);
        other.Goes(one);
        one.Start();
        other.Start();
        await one.CopiedAsync();
        await other.CopiedAsync();
        Assert.Equal(400, Count("journal"));
    }

    [Theory]
    [InlineData("no database")]
    [InlineData("damaged in the middle")]
    [InlineData("cut off")]
    [InlineData("a log of another file")]
    public async Task A_damaged_database_is_discarded_and_rebuilt(string damage)
    {
        var first = new CopyBench(_file).Start();
        await (await first.WriteAsync(300)).CopiedAsync();
        await first.DisposeAsync();
        SqliteConnection.ClearAllPools();
        var bytes = File.ReadAllBytes(_file.Name);
        Assert.True(bytes.Length > 100_000);
        switch (damage)
        {
            case "no database": File.WriteAllText(_file.Name, new string('#', 5000)); break;
            case "damaged in the middle": bytes.AsSpan(40_000, 30_000).Fill(0x5a); File.WriteAllBytes(_file.Name, bytes); break;
            case "cut off": File.WriteAllBytes(_file.Name, bytes[..70_000]); break;
            default: File.WriteAllText(_file.Name, "#"); File.WriteAllBytes(_file.Name + "-wal", bytes); break;
        }
        await using var second = new CopyBench(_file);
        second.Goes(first);
        await second.Start().CopiedAsync();
    }

    [Theory]
    [InlineData("another cluster's")]
    [InlineData("another journal's")]
    [InlineData("of a longer journal")]
    public async Task A_database_of_another_journal_is_set_aside_and_can_still_be_read(string what)
    {
        var first = new CopyBench(_file).Start(what == "another cluster's" ? "elsewhere" : "pony");
        await (await first.WriteAsync(120)).CopiedAsync();
        await first.DisposeAsync();
        await using var second = new CopyBench(_file);
        var entries = what == "of a longer journal" ? 60 : 130;
        await second.WriteAsync(entries, what == "another journal's" ? i => new VmWanted(new($"other{i}"), true, "operator") : null);
        await second.Start().CopiedAsync();
        Assert.Equal(entries, Count("journal"));
        Assert.Equal(entries, Count("history"));
        using var earlier = new SqliteConnection($"Data Source={Assert.Single(Directory.GetFiles(_folder.Path, "history-*.db"))}");
        earlier.Open();
        Assert.Equal(120, earlier.Scalar<long>("select count(*) from history"));
    }

    /// <summary>Entries that a restore has removed stay in the history.</summary>
    [Fact]
    public async Task Both_generations_of_a_restored_journal_are_kept()
    {
        await using var bench = new CopyBench(_file).Start();
        await (await bench.WriteAsync(100)).CopiedAsync();
        await bench.PutBackAsync(70);
        await bench.WriteAsync(1, _ => new JournalRestored("operator"));
        await bench.WriteAsync(9);
        await bench.CopiedAsync();
        Assert.Equal(100 + 80, Count("journal"));
        Assert.Equal(100 + 10, Count("history"));
    }

    [Fact]
    public async Task Nothing_is_archived_while_the_decision_loop_is_read_only()
    {
        await using var bench = new CopyBench(_file).Start();
        await (await bench.WriteAsync(10)).CopiedAsync();
        bench.ReadOnly = "another journal";
        await bench.WriteAsync(10);
        await Task.Delay(200);
        Assert.Equal(10, bench.Copy!.Status.Index);
        bench.ReadOnly = null;
        bench.Show();
        await bench.CopiedAsync();
    }

    /// <summary>The rest of the agent does not even learn of it.</summary>
    [NeedsFact("mount umount", root: true), Trait("Needs", "root")]
    public async Task A_full_disk_is_reported_and_the_archive_catches_up_afterwards()
    {
        using var disk = new SmallDisk(_folder.Path, "1m");
        await using var bench = new CopyBench(_file).Start();
        await bench.WriteAsync(3000);
        await Eventually.True(() => bench.Copy!.Status.Fault is not null, "the disk is full");
        Assert.Contains("disk is full", bench.Copy!.Status.Fault, StringComparison.Ordinal);
        disk.Grow("50m");
        await bench.CopiedAsync();
    }

    private (JournalHead, string)? State()
    {
        using var connection = _file.Open();
        return ArchivedClusterState.Newest(connection) is var (head, state) ? (head, JournalCodec.Hash(state)) : null;
    }

    private long Count(string table)
    {
        using var connection = _file.Open();
        return connection.Scalar<long>($"select count(*) from {table}");
    }
}

using ActorHa.Agent.History;
using ActorHa.Core;
using ActorHa.TestKit;
using Npgsql;

namespace ActorHa.Agent.Tests.History;

/// <summary>A copy in a real PostgreSQL, which is absent, restarted and slow: only the copy waits for it.</summary>
public sealed class PostgresHistoryTests
{
    [PostgresFact]
    public async Task The_history_of_an_earlier_cluster_is_set_aside_in_a_schema_of_its_own()
    {
        using var server = new PostgresServer();
        server.Start();
        await using (var first = new CopyBench(Of(server, "applejack")).Start()) await (await first.WriteAsync(120)).CopiedAsync();
        await using var second = new CopyBench(Of(server, "applejack"));
        await second.WriteAsync(60);
        await second.Start().CopiedAsync();
        using var connection = second.Database.Open();
        var schema = connection.Scalar<string>("select nspname::text from pg_namespace where nspname like '%.applejack.%'");
        Assert.Equal(120, connection.Scalar<long>($"select count(*) from \"{schema}\".history"));
        Assert.Equal(60, connection.Scalar<long>("select count(*) from history"));
    }

    [PostgresFact]
    public async Task A_history_on_a_server_continues_behind_deleted_entries()
    {
        using var server = new PostgresServer();
        server.Start();
        await HistoryGapTests.ContinuesAsync(Of(server, "applejack"));
    }

    [PostgresFact]
    public async Task Entries_missed_during_a_database_outage_are_archived_afterwards()
    {
        using var server = new PostgresServer();
        await using var bench = new CopyBench(Of(server, "applejack")).Start();
        await bench.WriteAsync(100);
        await Eventually.True(() => bench.Copy!.Status.Fault is not null, "there is no server");
        server.Start();
        await bench.CopiedAsync();
        server.Stop();
        await bench.WriteAsync(100);
        await Eventually.True(() => bench.Copy!.Status.Fault is not null, "the server is gone");
        server.Start();
        await bench.CopiedAsync();
    }

    [PostgresFact]
    public async Task Members_share_a_database_but_have_separate_archives()
    {
        using var server = new PostgresServer();
        server.Start();
        await using var one = new CopyBench(Of(server, "applejack")).Start();
        await using var other = new CopyBench(Of(server, new string('r', 32))).Start();
        await one.WriteAsync(60);
        await other.WriteAsync(70);
        await one.CopiedAsync();
        await other.CopiedAsync();
        using var connection = one.Database.Open();
        await Eventually.True(() => ArchivedClusterState.Newest(connection)?.Head == one.Head, "the state is kept");
        Assert.Equal(JournalCodec.Hash(one.State), JournalCodec.Hash(ArchivedClusterState.Newest(connection)!.Value.State));
    }

    [PostgresFact]
    public async Task A_slow_database_server_delays_only_the_archive()
    {
        using var server = new PostgresServer();
        server.Start();
        await using var bench = new CopyBench(Of(server, "applejack")).Start();
        await (await bench.WriteAsync(10)).CopiedAsync();
        using (var busy = bench.Database.Open())
        {
            using var whole = busy.BeginTransaction();
            busy.Execute("lock table journal in exclusive mode");
            await bench.WriteAsync(100);
            await Task.Delay(500);
            Assert.Equal(10, bench.Copy!.Status.Index);
        }
        await bench.CopiedAsync();
    }

    [Theory]
    [InlineData("Host=db.example.org", SslMode.VerifyFull)]
    [InlineData("Server=192.0.2.7:5433", SslMode.VerifyFull)]
    [InlineData("Host=localhost,db.example.org", SslMode.VerifyFull)]
    [InlineData("Host=db.example.org; SslMode=Require", SslMode.Require)]
    [InlineData("Host=db.example.org; SSL Mode=Prefer", SslMode.Prefer)]
    [InlineData("Host=/run/postgresql", SslMode.Prefer)]
    [InlineData("Host=localhost:5433,127.0.0.1,[::1]:5432", SslMode.Prefer)]
    public void A_server_on_another_machine_is_verified_unless_the_settings_say_otherwise(string connection, SslMode mode)
    {
        var history = new PostgresHistory(connection, "password", "office", new("applejack"));
        Assert.Equal(mode, history.SslMode);
    }

    private static PostgresHistory Of(PostgresServer server, string member) =>
        new(server.Connection, null, "a-cluster-with-a-rather-long-name", new(member));
}

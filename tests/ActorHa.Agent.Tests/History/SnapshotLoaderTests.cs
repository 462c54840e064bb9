using ActorHa.Agent.History;
using ActorHa.Agent.Quorum;
using ActorHa.Agent.Tests.Os;
using ActorHa.Core;
using ActorHa.TestKit;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorHa.Agent.Tests.History;

/// <summary>The snapshot that a starting agent finds in its history database.</summary>
public sealed class SnapshotLoaderTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly SqliteHistory _file;
    private readonly ClusterReadModel _readModel = new();

    public SnapshotLoaderTests() => _file = new SqliteHistory(_folder.Path);

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task The_newest_snapshot_is_loaded_with_the_entries_that_it_refers_to()
    {
        var bench = new CopyBench(_file).Start();
        await (await bench.WriteAsync(1, i => new VmWanted(new("old"), true, "operator"))).CopiedAsync();
        await (await bench.WriteAsync(120)).CopiedAsync();
        await Eventually.True(() => Read()?.Head == bench.Head, "the state is kept");
        await bench.DisposeAsync();
        var copied = Read()!;
        Assert.Equal((bench.Head, JournalCodec.Hash(bench.State)), (copied.Head, JournalCodec.Hash(copied.State)));
        Assert.Equal((CopyBench.At(1), "because of 1"), (_readModel.When(1), _readModel.Find(1)!.Because));
        Assert.Null(_readModel.When(2));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("no database at all, but some text")]
    public void Without_a_snapshot_the_journal_is_read(string? content)
    {
        if (content is not null) File.WriteAllText(_file.Name, content);
        Assert.Null(Read());
        Assert.Equal(content is not null, File.Exists(_file.Name));
    }

    [Theory]
    [InlineData("1:5:abc\n{\"more\":1}")]
    [InlineData("{}")]
    [InlineData("")]
    public void A_snapshot_of_another_version_is_ignored(string state)
    {
        using (var connection = _file.Open())
        {
            connection.Execute("create table snapshot (created integer, snapshot blob)");
            connection.Execute("insert into snapshot values (1, @state)", ("state", System.Text.Encoding.UTF8.GetBytes(state)));
        }
        Assert.Null(Read());
    }

    private SnapshotOffered? Read() => new StateSnapshotLoader(_file, _readModel, NullLogger.Instance).Read();
}

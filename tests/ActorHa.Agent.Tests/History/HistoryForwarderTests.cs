using ActorHa.Agent.History;
using ActorHa.Agent.Tests.Clustering;
using ActorHa.Core;
using ActorHa.Ports.Api;
using Xunit.Abstractions;
using static ActorHa.Agent.Tests.Clustering.SiteBench;

namespace ActorHa.Agent.Tests.History;

/// <summary>A witness without a history database, in a real management cluster.</summary>
public sealed class HistoryForwarderTests(ITestOutputHelper output)
{
    private static readonly HistoryDto Incomplete = new([Entry(2000, "the witness's own")], 2000, Missing: "only the newest");

    [Fact]
    public async Task A_host_answers_also_if_the_answer_exceeds_one_message_and_the_first_host_is_dead()
    {
        await using var bench = new SiteBench(output);
        var witness = new HistoryForwarder(_ => Incomplete, () => bench.Known(W)) { HasDatabase = false };
        bench.Start(W, services: witness);
        foreach (var host in new[] { A, B }) bench.Start(host, services: new HistoryForwarder(q => Archive(host, q), () => null));
        await bench.TogetherAsync(A, B, W);
        var query = new HistoryQuery(1000) { Vm = "mail" };
        var answer = await CompleteAsync(witness, query);
        Assert.Equal(Enumerable.Range(1, 1000).Select(i => (long)i), answer.Entries.Select(e => e.Index));
        Assert.EndsWith("mail", answer.Entries[^1].Because, StringComparison.Ordinal);
        await bench.KillAsync(A);
        Assert.Contains("rainbowdash", (await CompleteAsync(witness, query)).Entries[0].Because, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_a_host_the_witness_shows_what_it_has_and_says_what_is_missing()
    {
        var answer = await new HistoryForwarder(_ => Incomplete, () => null) { HasDatabase = false }.AnswerAsync(new(50));
        Assert.Equal(2000, Assert.Single(answer.Entries).Index);
        Assert.EndsWith("no host answered; run the command on a host", answer.Missing, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_member_with_a_database_gives_its_own_answer() =>
        Assert.Same(Incomplete, await new HistoryForwarder(_ => Incomplete, () => null).AnswerAsync(new(50)));

    /// <summary>A new connection may lose its first message.</summary>
    private static async Task<HistoryDto> CompleteAsync(HistoryForwarder witness, HistoryQuery query)
    {
        var answer = await witness.AnswerAsync(query);
        for (var again = 0; again < 10 && answer.Missing is not null; again++) answer = await witness.AnswerAsync(query);
        Assert.Null(answer.Missing);
        return answer;
    }

    private static HistoryDto Archive(MemberName host, HistoryQuery query) =>
        new([.. Enumerable.Range(1, query.Most).Select(i => Entry(i, $"{new string('x', 300)} {host} {query.Vm}"))], 2000);

    private static HistoryEntryDto Entry(long index, string because) =>
        new(index, DateTimeOffset.UnixEpoch, "witness", "", because, [], []);
}

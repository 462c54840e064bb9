using System.Collections.Immutable;
using System.Globalization;
using ActorHa.Core;
using ActorHa.Drivers.Journal.Etcd.Wire;
using ActorHa.Ports;
using Google.Protobuf;

namespace ActorHa.Drivers.Journal.Etcd;

/// <summary>
/// Stores the management cluster's generation (<c>akka/line</c>) and each member's claim (<c>akka/in/&lt;member&gt;</c>) in etcd, under
/// <c>/actorha/&lt;cluster&gt;/</c>. The quorum probes that each agent writes anyway show which members are alive.
/// </summary>
/// <param name="members">Connections to etcd; shared, and disposed by its owner.</param>
/// <param name="cluster">Name of the cluster.</param>
public sealed class EtcdSiteRegister(EtcdConnections members, string cluster) : ISiteRegister
{
    private readonly string _claims = $"/actorha/{cluster}/akka/in/";
    private readonly string _pulses = $"/actorha/{cluster}/pulse/";
    private readonly ByteString _generationKey = ByteString.CopyFromUtf8($"/actorha/{cluster}/akka/line");

    /// <inheritdoc/>
    public async Task<SiteRegister?> ReadAsync(TimeSpan patience, CancellationToken cancel)
    {
        var read = new TxnRequest { Success = { Range(_generationKey), All(_claims), All(_pulses) } };
        if ((await AskAsync(read, patience, cancel))?.Responses is not [var newest, var claims, var pulses]) return null;
        return new SiteRegister(
            newest.ResponseRange.Kvs is [var line, ..] ? Number(line.Value.ToStringUtf8()) : 0,
            claims.ResponseRange.Kvs.ToImmutableSortedDictionary(kv => Member(kv, _claims), kv => Claim(kv.Value.ToStringUtf8())),
            pulses.ResponseRange.Kvs.ToImmutableSortedDictionary(kv => Member(kv, _pulses), kv => kv.ModRevision));
    }

    /// <inheritdoc/>
    public async Task<bool> BeginAsync(long after, long line, MemberName founder, TimeSpan patience, CancellationToken cancel)
    {
        var begin = new TxnRequest
        {
            Compare = { after == 0 ? Absent() : Is(after) },
            Success = { Put(_generationKey, Text(line)), Put(KeyOf(founder), Text(new SiteClaim(line, 1))) },
        };
        return await AskAsync(begin, patience, cancel) is { Succeeded: true };
    }

    /// <inheritdoc/>
    public async Task<bool> SayAsync(MemberName member, SiteClaim claim, TimeSpan patience, CancellationToken cancel) =>
        await AskAsync(new TxnRequest { Success = { Put(KeyOf(member), Text(claim)) } }, patience, cancel) is not null;

    private Task<TxnResponse?> AskAsync(TxnRequest request, TimeSpan timeout, CancellationToken cancel) =>
        new EtcdHedgedCall<TxnResponse>(members, EtcdMethods.Txn(request)).AskAsync(timeout, cancel);

    private ByteString KeyOf(MemberName member) => ByteString.CopyFromUtf8(_claims + member.Value);

    private Compare Is(long line) => new()
    {
        Result = Compare.Types.CompareResult.Equal,
        Target = Compare.Types.CompareTarget.Value,
        Key = _generationKey,
        Value = ByteString.CopyFromUtf8(Text(line)),
    };

    private Compare Absent() => new()
    {
        Result = Compare.Types.CompareResult.Equal,
        Target = Compare.Types.CompareTarget.Create,
        Key = _generationKey,
        CreateRevision = 0,
    };

    private static RequestOp Put(ByteString key, string value) =>
        new() { RequestPut = new PutRequest { Key = key, Value = ByteString.CopyFromUtf8(value) } };

    private static RequestOp Range(ByteString key) => new() { RequestRange = new RangeRequest { Key = key } };

    /// <summary>All keys below a folder: '0' follows '/'.</summary>
    private static RequestOp All(string folder) => new()
    {
        RequestRange = new RangeRequest { Key = ByteString.CopyFromUtf8(folder), RangeEnd = ByteString.CopyFromUtf8(folder[..^1] + '0') },
    };

    private static MemberName Member(KeyValue kv, string folder) => new(kv.Key.ToStringUtf8()[folder.Length..]);

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);

    private static string Text(SiteClaim claim) => string.Create(CultureInfo.InvariantCulture, $"{claim.Line} {claim.Company}");

    /// <summary>Parses a claim; an unreadable one counts as none. Further fields from a newer version are ignored.</summary>
    private static SiteClaim Claim(string text) =>
        text.Split(' ') is [var line, var company, ..] ? new SiteClaim(Number(line), (int)Number(company)) : SiteClaim.None;

    private static long Number(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;
}

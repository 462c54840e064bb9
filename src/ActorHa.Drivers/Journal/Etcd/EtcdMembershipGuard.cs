using System.Diagnostics;
using System.Net;
using ActorHa.Core;
using ActorHa.Drivers.Journal.Etcd.Wire;
using Google.Protobuf;

namespace ActorHa.Drivers.Journal.Etcd;

/// <summary>
/// Keeps a machine that was removed from etcd away from the journal. Its certificate still works with the other members, and after
/// <c>actorha member replace</c> another machine has its name. So after a start and after each long silence, a member of etcd is asked
/// for the list of members before it is asked for anything else.
/// </summary>
/// <param name="self">This member's name.</param>
/// <param name="isOwn">Whether an address is this machine's.</param>
public sealed class EtcdMembershipGuard(MemberName self, Func<IPAddress, bool> isOwn)
{
    /// <summary>A read goes through the majority, so the list that follows is current. etcd lists from memory, also when cut off.</summary>
    private static readonly EtcdRequest<TxnResponse> Read = EtcdMethods.Txn(new TxnRequest
    {
        Success = { new RequestOp { RequestRange = new RangeRequest { Key = ByteString.CopyFromUtf8("health") } } },
    });

    private long _heardAt;
    private volatile Verdict? _verdict;

    /// <summary>A verdict holds until etcd has not answered for this long. A member is replaced only when it has been silent.</summary>
    internal TimeSpan Validity { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Called with each change of <see cref="WhyExcluded"/>. It must not block.</summary>
    public Action<string?> Changed { get; init; } = _ => { };

    /// <summary>Whether etcd has been asked with success since the start.</summary>
    public bool IsKnown => _verdict is not null;

    /// <summary>Why this machine is no member; null if it is one, or that is not known yet.</summary>
    public string? WhyExcluded => _verdict?.WhyExcluded;

    /// <summary>Returns if this machine may use the journal.</summary>
    /// <exception cref="EtcdCallException">This machine is excluded, or the etcd member does not answer.</exception>
    internal async Task RequireAsync(Func<EtcdRequest<TxnResponse>, Task> read, Func<Task<MemberListResponse>> list)
    {
        if (_verdict is null || Stopwatch.GetElapsedTime(Volatile.Read(ref _heardAt)) > Validity)
        {
            await read(Read);
            var verdict = new Verdict(Judge((await list()).Members));
            var before = Interlocked.Exchange(ref _verdict, verdict);
            Heard();
            if (before?.WhyExcluded != verdict.WhyExcluded) Changed(verdict.WhyExcluded);
        }

        RequireLastVerdict();
    }

    /// <exception cref="EtcdCallException">This machine was no member when etcd was last asked, or etcd has not been asked yet.</exception>
    internal void RequireLastVerdict()
    {
        if (_verdict is not { WhyExcluded: null })
            throw new EtcdCallException(EtcdCallException.Unavailable, "this machine is not a member");
    }

    /// <summary>The journal has answered.</summary>
    internal void Heard() => Volatile.Write(ref _heardAt, Stopwatch.GetTimestamp());

    private string? Judge(IReadOnlyList<Member> members)
    {
        if (members.SelectMany(AddressesOf).OfType<IPAddress>().Any(isOwn)) return null;
        var wayOut = $"It takes no part in the cluster: run actorha member remove {self} here";
        if (members.FirstOrDefault(member => member.Name == self.Value) is { } namesake && !HasHostName(namesake))
            return $"this machine was replaced: {self} is now at {AddressesOf(namesake).FirstOrDefault()}. {wayOut}";
        // A member that was installed by hand may be listed under any name of its host.
        return members.Any(HasHostName) ? null : $"this machine was removed from etcd's members. {wayOut}";
    }

    private static bool HasHostName(Member member) => AddressesOf(member).Contains(null);

    private static IEnumerable<IPAddress?> AddressesOf(Member member) => member.PeerUrls.Select(url =>
        Uri.TryCreate(url, UriKind.Absolute, out var uri) && IPAddress.TryParse(uri.Host, out var address) ? address : null);

    private sealed record Verdict(string? WhyExcluded);
}

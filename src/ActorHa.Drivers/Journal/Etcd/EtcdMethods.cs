using ActorHa.Drivers.Journal.Etcd.Wire;
using Grpc.Core;

namespace ActorHa.Drivers.Journal.Etcd;

/// <summary>One question to etcd: asked again, it sends the very same message.</summary>
/// <param name="Send">Sends it.</param>
/// <param name="Header">Where the answer says whose it is; null where etcd leaves that out.</param>
internal sealed record EtcdRequest<T>(Func<CallInvoker, CallOptions, AsyncUnaryCall<T>> Send, Func<T, ResponseHeader?>? Header)
    where T : class;

/// <summary>What we ask etcd.</summary>
internal static class EtcdMethods
{
    /// <summary>How a member stands. It waits for the member's disk.</summary>
    public static readonly EtcdRequest<StatusResponse> Status =
        new((invoker, options) => new Maintenance.MaintenanceClient(invoker).StatusAsync(new StatusRequest(), options), r => r.Header);

    /// <summary>
    /// Who the members are: answered from memory, also by one that has lost the others or waits for its disk. So it tells whether the
    /// process lives.
    /// </summary>
    public static readonly EtcdRequest<MemberListResponse> MemberList =
        new((invoker, options) => new Cluster.ClusterClient(invoker).MemberListAsync(new MemberListRequest(), options), r => r.Header);

    /// <summary>
    /// Which members have raised the alarm NOSPACE. Like all about alarms and defragmenting it is answered without a header.
    /// </summary>
    public static readonly EtcdRequest<AlarmResponse> Alarms = Alarm(new AlarmRequest { Alarm = AlarmType.Nospace });

    /// <summary>The member gives back what its database does not use. It takes no writes meanwhile.</summary>
    public static readonly EtcdRequest<DefragmentResponse> Defragment =
        new((invoker, options) => new Maintenance.MaintenanceClient(invoker).DefragmentAsync(new DefragmentRequest(), options), null);

    /// <summary>A member's alarm NOSPACE is over.</summary>
    public static EtcdRequest<AlarmResponse> Disarm(ulong member) =>
        Alarm(new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Deactivate, MemberId = member, Alarm = AlarmType.Nospace });

    private static EtcdRequest<AlarmResponse> Alarm(AlarmRequest request) =>
        new((invoker, options) => new Maintenance.MaintenanceClient(invoker).AlarmAsync(request, options), null);

    /// <summary>A transaction.</summary>
    public static EtcdRequest<TxnResponse> Txn(TxnRequest request) =>
        new((invoker, options) => new KV.KVClient(invoker).TxnAsync(request, options), r => r.Header);

    /// <summary>Leadership goes to another member. etcd sends an empty answer.</summary>
    public static EtcdRequest<MoveLeaderResponse> MoveLeader(ulong target) =>
        new(
            (invoker, options) =>
                new Maintenance.MaintenanceClient(invoker).MoveLeaderAsync(new MoveLeaderRequest { TargetId = target }, options),
            null);
}

using ActorHa.Drivers.Journal.Etcd.Wire;
using Google.Protobuf;
using Grpc.Core;

namespace ActorHa.Drivers.Journal.Etcd;

/// <summary>A request to etcd that can be sent repeatedly, always with identical content.</summary>
/// <param name="Send">Sends the request.</param>
/// <param name="Header">Extracts the response's header with the cluster ID; null if etcd sends none.</param>
internal sealed record EtcdRequest<T>(Func<CallInvoker, CallOptions, AsyncUnaryCall<T>> Send, Func<T, ResponseHeader?>? Header)
    where T : class;

/// <summary>The requests that ActorHa sends to etcd.</summary>
internal static class EtcdMethods
{
    /// <summary>Reads a member's status. The call waits for the member's disk.</summary>
    public static readonly EtcdRequest<StatusResponse> Status =
        new((invoker, options) => new Maintenance.MaintenanceClient(invoker).StatusAsync(new StatusRequest(), options), r => r.Header);

    /// <summary>
    /// Lists the members. etcd answers from memory, even when it is cut off or waiting for its disk, so this shows whether the process is
    /// alive.
    /// </summary>
    public static readonly EtcdRequest<MemberListResponse> MemberList =
        new((invoker, options) => new Cluster.ClusterClient(invoker).MemberListAsync(new MemberListRequest(), options), r => r.Header);

    /// <summary>
    /// Reads a key that does not exist. The member answers only after it has applied what its leader had committed, and writes nothing.
    /// </summary>
    public static readonly EtcdRequest<TxnResponse> LinearizableRead =
        Txn(new() { Success = { new RequestOp { RequestRange = new() { Key = ByteString.CopyFromUtf8("/actorha") } } } });

    /// <summary>Lists the NOSPACE alarms. Responses about alarms and defragmentation have no header.</summary>
    public static readonly EtcdRequest<AlarmResponse> Alarms = Alarm(new AlarmRequest { Alarm = AlarmType.Nospace });

    /// <summary>Frees the unused space in a member's database. The member accepts no writes meanwhile.</summary>
    public static readonly EtcdRequest<DefragmentResponse> Defragment =
        new((invoker, options) => new Maintenance.MaintenanceClient(invoker).DefragmentAsync(new DefragmentRequest(), options), null);

    /// <summary>Clears a member's NOSPACE alarm.</summary>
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

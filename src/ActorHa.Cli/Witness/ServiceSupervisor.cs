using System.Net.Sockets;
using System.Text;
using ActorHa.Hooks;
using ActorHa.Setup.Services;

namespace ActorHa.Cli.Witness;

/// <summary>Runs the container's services, and answers the requests of <see cref="ContainerServices"/> one at a time.</summary>
internal sealed class ServiceSupervisor(LocalMachine host, ContainerLog log, TimeProvider clock)
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(20);

    /// <summary>In the order of their start. The agent stops first, because it records its stop in etcd.</summary>
    private readonly SupervisedService[] _services =
        [new(MemberServices.Etcd, host, log, clock), new(MemberServices.Agent, host, log, clock)];

    /// <summary>Listens before it returns its task, which ends when both services have stopped.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        var path = host.At(WitnessContainer.ControlSocket);
        File.Delete(path);
        using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(new UnixDomainSocketEndPoint(path));
        listener.Listen();
        foreach (var service in _services.Where(service => service.IsEnabled)) service.Start();
        try
        {
            while (true) await ServeAsync(await listener.AcceptAsync(stop), stop);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            listener.Close();
            foreach (var service in Enumerable.Reverse(_services)) await service.StopAsync();
        }
    }

    private async Task ServeAsync(Socket client, CancellationToken stop)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop);
        limit.CancelAfter(RequestTimeout);
        try
        {
            using var reader = new StreamReader(new NetworkStream(client, ownsSocket: true));
            var answer = await AnswerAsync(await reader.ReadLineAsync(limit.Token) ?? "");
            await reader.BaseStream.WriteAsync(Encoding.UTF8.GetBytes(answer), limit.Token);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // The client has not waited for its answer.
        }
    }

    private async Task<string> AnswerAsync(string line)
    {
        var words = line.Split(' ');
        var service = Array.Find(_services, each => each.Name == words[^1]);
        if (service is null || !Enum.TryParse<ServiceRequest>(words[0], out var request)) return "the request is unknown";
        if (request == ServiceRequest.Log) return log.Recent;
        try
        {
            if (request is ServiceRequest.Enable or ServiceRequest.Disable) service.IsEnabled = request == ServiceRequest.Enable;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return e.Message;
        }

        if (request is ServiceRequest.Stop or ServiceRequest.Disable or ServiceRequest.Restart) await service.StopAsync();
        if (request is ServiceRequest.Start or ServiceRequest.Enable or ServiceRequest.Restart) service.Start();
        return service.IsActive ? ContainerServices.Active : ContainerServices.Inactive;
    }
}
